// Checks that the disk of a folder is mounted, as core/volumes/late_mounts.h decides. Blocks on the disk.
#pragma once

#include <filesystem>

#include "base/result.h"

namespace hs {

// `memory` is a file on another disk, in which the folder's mount point is kept for the next call. Empty: there is none.
// With `landmark`, the folder counts as empty unless it has a file of that name.
// The error of a wait has kRetryLater and kServiceWaits, and says what to do.
Result<void> CheckDiskMounted(const std::filesystem::path& folder, const std::filesystem::path& memory,
                              const char* landmark = "");

}  // namespace hs
