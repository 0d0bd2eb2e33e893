// The files of a copy on the box's own disk, and their loop devices. Every call blocks on that disk, and none on a mount.
//
// A copy exists when `data` and `meta` are both there. `data` never shrinks, and a new range of it reads as zeros.
// The file `blank` is there until the copy has been whole once.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"

namespace hs::mirror {

// Nothing: the copy does not exist.
std::optional<std::uint64_t> SizeOfCopy(const Place& place);
// What the box could reserve beyond the size of the copy.
std::uint64_t FreeBytesFor(const Place& place);

Result<void> CreateCopy(const Tools& tools, const Place& place, std::uint64_t bytes);
// DRBD forgets what the closed copy has. The bytes stay.
Result<void> RenewMetadata(const Tools& tools, const Place& place);
// Also the loop device grows.
Result<void> EnlargeCopy(const Place& place, std::uint64_t bytes);
// Fails unless plain volumes of that size fit, with room left for the box's own work.
Result<void> FindRoomForPlain(const Place& place, std::uint64_t bytes);
// A discard, as from fstrim or a catch-up, makes holes in the file. This reserves their room again.
Result<void> FillHoles(const Place& place);

// Returns where the file system's image is then.
Result<std::string> SetCopyAside(const Place& place);
Result<void> RemoveCopy(const Place& place);
// Also the stored state and the folder.
Result<void> ForgetCopy(const Place& place);

// The kernel frees it when its last user closes it.
struct LoopDevice {
  Fd open;
  std::string path;
};
Result<LoopDevice> AttachLoop(const std::string& file);

}  // namespace hs::mirror
