// Prunes and checks a whole restic repository. core/backup/repository_upkeep.h decides when.
//
// restic must write a lock and an index before it can delete data. So a repository in a folder has a reserve file,
// which is deleted when the disk is full. All calls block, and errors are as core/backup/backup_tasks.h describes.
#pragma once

#include <cstdint>
#include <stop_token>

#include "base/result.h"
#include "runtime/backup/restic/repository.h"

namespace hs {

// Both do nothing for a repository that is no folder. A reserve that does not fit stays smaller.
void KeepSpaceReserve(const ResticSettings& settings);
void ReleaseSpaceReserve(const ResticSettings& settings);

// Tolerates some unused data, which saves uploads.
Result<void> PruneResticRepository(const ResticSettings& settings, const std::stop_token& stop);
// Frees all that it can, and needs no space for that beyond a lock and an index.
Result<void> FreeUnusedData(const ResticSettings& settings, const std::stop_token& stop);

Result<void> CheckResticRepository(const ResticSettings& settings, std::uint32_t share,
                                   const std::stop_token& stop);

}  // namespace hs
