// Decides how a volume with backups begins on a box that does not have it. Pure functions.
#pragma once

#include <vector>

#include "base/result.h"
#include "core/model/document.h"
#include "core/model/workload.h"
#include "core/volumes/backups.h"

namespace hs {

// The next state of a volume that is new to the cluster, or whose folder is gone (`before` is set). `backups`: of all places.
// A new volume without a backup that can be read begins empty. A lost one never does: the error says why it waits.
Result<VolumeDoc> PlanRestore(VolumeDoc volume, const CopyPlan& plan,
                              const Result<std::vector<Backup>>& backups, WallMs now_ms);

}  // namespace hs
