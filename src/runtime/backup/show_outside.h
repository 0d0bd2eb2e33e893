// Lists the backups of a place outside the cluster, sends one of them, or deletes some, for the person who asks.
#pragma once

#include <filesystem>
#include <memory>

#include "runtime/backup/places.h"
#include "runtime/backup/side_work.h"
#include "runtime/http/backend.h"

namespace hs {

// `command`: VolumeWork::kCopies or kFetch. A backup passes through the new file `draft`. Returns where the person's frames go.
std::shared_ptr<ByteSink> ShowOutsideBackups(SideWork& beside, const BackupPlaces& places,
                                             const TransferVolumeCommand& command,
                                             const std::filesystem::path& draft,
                                             std::shared_ptr<ByteSink> out);

// `command`: VolumeWork::kRemove. The work goes on if the person leaves.
std::shared_ptr<ByteSink> DeleteOutsideBackups(SideWork& beside, const BackupPlaces& places,
                                               const TransferVolumeCommand& command, bool is_making,
                                               std::shared_ptr<ByteSink> out);

}  // namespace hs
