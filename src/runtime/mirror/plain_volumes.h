// Copies volumes between DATA/volumes and a mirror's file system, with all that files have (runtime/bundle/archive/tree.h).
//
// A copy is read back and compared before it gets its name. Each call may be repeated after it was killed. All can hang with the mount.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"

namespace hs::mirror {

// The room that they need in a mirror. A missing volume needs none.
Result<std::uint64_t> MeasurePlain(const Place& place, const std::vector<std::string>& volumes);
// A missing plain volume gives an empty folder. A volume that the file system has already stays as it is.
Result<void> ImportPlain(const Tools& tools, const Place& place, const std::string& volume);
Result<void> DropPlain(const Place& place, const std::string& volume);
// A different folder that is in the way becomes DATA/volumes/.aside-NAME-N.
Result<void> ExportPlain(const Tools& tools, const Place& place, const std::string& volume);

}  // namespace hs::mirror
