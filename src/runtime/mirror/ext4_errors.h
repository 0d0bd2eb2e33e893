// Finds errors of an ext4 file system, and repairs them.
//
// Since Linux 6.12, errors=remount-ro stops all writes and leaves the mount's read-only flag clear (ext4_handle_error in
// fs/ext4/super.c). The count of errors in the superblock rises in every version, and only e2fsck clears it.
#pragma once

#include <string>

#include "runtime/mirror/tools.h"

namespace hs::mirror {

// Whether the file system that is mounted at `folder` has had an error since its last check.
bool HasExt4Errors(const std::string& folder);

// Checks the file system on an unmounted device if the kernel has recorded an error. The journal is enough after a crash.
// Damage whose repair could lose files is left to a person, who is told to check `for_people`: the same bytes.
Result<void> RepairIfDamaged(const Tools& tools, const std::string& device, const std::string& for_people);

}  // namespace hs::mirror
