// Decides whether a box that lacks a volume must first restore it from a backup. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"
#include "core/backup/backups.h"
#include "core/model/document.h"
#include "core/model/workload.h"

namespace hs {

// Decides how a new or lost volume is filled, and returns its next document. Without a readable backup, a new
// volume begins empty, and a lost volume waits with an error. Both wait for an operator if the last good
// backup is far older than the newest backup.
Result<VolumeDoc> PlanRestore(VolumeDoc volume, const BackupPlan& plan,
                              const Result<std::vector<Backup>>& backups, WallMs now_ms);

// The Reason::other of a `volume.waits` event after which the restore needs an operator. Another version or
// plan of the service gets new attempts, and so has another mark.
std::string StuckRestoreMark(SpecHash version, const BackupPlan& plan);

}  // namespace hs
