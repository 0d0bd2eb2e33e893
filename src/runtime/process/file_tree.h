// Measures and removes trees of files that replicas wrote. Neither follows a link or enters a mount inside the tree.
//
// Both block on the disk, and skip what they cannot read.
#pragma once

#include <atomic>
#include <filesystem>

#include "core/health/disk_use.h"

namespace hs {

// Of the file system that holds `path`; all 0 when it cannot be asked.
DiskRoom RoomAt(const std::filesystem::path& path);

// What `path` and all below it take on the disk. Ends early, with a part, once `stop` is set.
DiskAmount MeasureTree(const std::filesystem::path& path, const std::atomic<bool>* stop = nullptr);

// A mount point stays with all that is in it, and so do the folders above it.
void RemoveTree(const std::filesystem::path& path);

}  // namespace hs
