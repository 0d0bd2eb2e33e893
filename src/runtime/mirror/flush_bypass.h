// Keeps flushes without data away from DRBD, which can lose them (docs/internals/HUNG-DISKS.md).
//
// A device of the device-mapper lies between ext4 and DRBD. Reads and writes go to DRBD. Flushes go to a second loop device of the
// mirror's file. The device has DRBD's minor number, and the kernel removes it when its last user closes it.
#pragma once

#include <sys/types.h>

#include <string>

#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"

namespace hs::mirror {

struct FilesDevice {
  Fd open;
  std::string path;
};
// The device for the file system of a primary. It is DRBD's own where the kernel has no dm-delay.
Result<FilesDevice> OpenFilesDevice(const Tools& tools, const Place& place, int minor);
// The number of the bypass, or DRBD's if there is none: version 0.3 mounts DRBD's device itself.
dev_t FilesDeviceNumber(int minor);

// To the size of DRBD's device. It waits for the requests that are under way.
Result<void> GrowFlushBypass(const Place& place, int minor);
// Returns whether there is none any more. Until then DRBD cannot be demoted.
bool RemoveFlushBypass(int minor);

}  // namespace hs::mirror
