// Tells the file systems that cannot reserve room for a file, because they never overwrite a block.
#pragma once

#include <linux/magic.h>
#include <sys/vfs.h>

#include <string>

namespace hs {

// "ZFS" or "btrfs". Empty for any other, and where `path` cannot be examined.
inline std::string CopyOnWriteSystemOf(const std::string& path) {
  constexpr long kZfsMagic = 0x2fc12fc1;  // ZFS_SUPER_MAGIC of OpenZFS
  struct statfs system {};
  if (::statfs(path.c_str(), &system) != 0) return {};
  if (system.f_type == kZfsMagic) return "ZFS";
  return system.f_type == BTRFS_SUPER_MAGIC ? "btrfs" : "";
}

}  // namespace hs
