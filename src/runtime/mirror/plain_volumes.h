// Copies volumes between DATA/volumes and a mirror's file system, with all that files have (tree/tree_sync.h).
//
// A draft gets the volume's name only after a last pass over a source at rest.
// Each call may be repeated after it was killed. All can hang with the mount.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "runtime/mirror/fence/resources.h"
#include "runtime/mirror/tools.h"
#include "runtime/mirror/tree/tree_sync.h"

namespace hs::mirror {

// The room that they need in a mirror, beyond what their drafts have. A missing volume needs none.
Result<std::uint64_t> MeasurePlain(const Place& place, const std::vector<std::string>& volumes);
// One pass over volumes that are in use, into the mirror or out of it. `device` is that of the mounted file system.
// A draft that runs out of room is removed.
Result<void> PrecopyPlain(const Place& place, dev_t device, const std::vector<std::string>& volumes,
                          bool inward, TreePass pass);
// Returns when no process makes such a pass any more.
Result<void> KillPrecopy(const Place& place);
Result<void> DropDrafts(const Place& place, bool mounted);
// A missing plain volume gives an empty folder. A volume that the file system has already stays as it is.
Result<void> ImportPlain(const Place& place, const std::string& volume);
Result<void> DropPlain(const Place& place, const std::string& volume);
// A different folder that is in the way becomes DATA/volumes/.aside-NAME-N.
Result<void> ExportPlain(const Tools& tools, const Place& place, const std::string& volume);

}  // namespace hs::mirror
