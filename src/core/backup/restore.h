// Decides how a volume with backups begins on a box that does not have it. Pure functions.
#pragma once

#include <vector>

#include "base/result.h"
#include "core/backup/backups.h"
#include "core/model/document.h"
#include "core/model/workload.h"

namespace hs {

// The next state of a volume that is new to the cluster, or that is lost (`before` or `copy` is set).
// A new volume without a backup that can be read begins empty. A lost one never does: the error says why it waits.
// Either one waits for a person when the last good backup is far older than the newest one, since the data may have shrunk.
Result<VolumeDoc> PlanRestore(VolumeDoc volume, const BackupPlan& plan,
                              const Result<std::vector<Backup>>& backups, WallMs now_ms);

}  // namespace hs
