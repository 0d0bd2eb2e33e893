// Decides when an unchanged ctime proves that a file is as it was read.
//
// No process can set a ctime, and each change sets it, with three exceptions:
//  1. A change within the same tick of the clock leaves it equal. So it must be older than the longest tick.
//  2. A write through mmap sets it only when the page is clean. So the file is written back before it is read.
//  3. A write sets it before the data arrives. A buffered write is waited for, and one with O_DIRECT cannot be.
//     So a file that is open with O_DIRECT must have rested for longer than a disk's request can take.
// Only ext4, xfs and btrfs are known to behave so. On any other file system no ctime proves anything.
#pragma once

#include <cstdint>
#include <set>

#include "base/time.h"
#include "runtime/mirror/tree/scan.h"

namespace hs::mirror {

// ext4 with small inodes keeps whole seconds.
inline constexpr Duration kLongestTick = 2s;

class ChangeTimes {
 public:
  // Make it before the tree is listed.
  explicit ChangeTimes(Duration longest_tick);

  // Call it before the file is read. True: each change that the read lacks gives the file another ctime than `listed` has.
  Result<bool> Arm(int file, const Listed& listed, const std::string& path) const;

 private:
  std::int64_t began_ns_;
  Duration longest_tick_;
  std::set<Inode> direct_;
};

}  // namespace hs::mirror
