// Lists the backups of a place outside the cluster, or sends one of them, to the person who asks.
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

}  // namespace hs
