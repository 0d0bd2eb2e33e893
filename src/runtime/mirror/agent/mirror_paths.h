// Where a box keeps its copies of mirrored volumes, and whether it can keep any. Nothing here touches a mount.
//
//   DATA/mirrors/ID/data, meta   the copy and DRBD's metadata, with their room reserved
//   DATA/mirrors/ID/mount/NAME   a volume. The folder `mount` exists only while this box has the file system mounted
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "runtime/os/fd.h"

namespace hs {

// The disk survey and backups skip this folder: every access below a held mount blocks.
std::string MirrorsFolder(const std::string& data_dir);
std::string MirrorFolder(const std::string& data_dir, std::string_view id);
// Use a volume below it only while the status says kWriting and lists the volume. Never create it or its parents.
std::string MirrorMount(const std::string& data_dir, std::string_view id);
// The ids of the mirrors that have a folder on this box, sorted.
std::vector<std::string> MirrorsOnDisk(const std::string& data_dir);

// Connects to homeostat-mirror without waiting. The socket does not block. None: the program does not run.
Fd ConnectToMirrorProgram(const std::string& data_dir);
// For that program.
Fd ListenAsMirrorProgram(const std::string& data_dir);

// Whether a mirror is mounted without runtime/mirror/flush_bypass.h. It touches no mount.
bool HasMountOfDrbdItself(const std::string& data_dir);

struct MirrorLack {
  std::string cause;  // empty: this box can keep a copy
  std::string remedy;
};
// It loads no module and runs no program.
MirrorLack LackForMirrors();
// The same as one text; empty: nothing lacks.
std::string WhyCannotMirror();

}  // namespace hs
