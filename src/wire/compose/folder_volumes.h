// Chooses the volume for each written path beside the compose file. Internal to compose/.
//
// A path stays in the volume in which the cluster has it, whatever other paths the file mounts. So ./data/db may be a
// volume of its own inside the volume of ./data, or a folder of that volume; the order of the deploys decides.
#pragma once

#include <map>
#include <set>
#include <string>

#include "wire/compose/compose.h"

namespace hs::compose {

struct FolderVolume {
  std::string name;
  bool one_file = false;  // the volume has the file alone, under its last name
};

// By path, relative to the project's directory. A path belongs to the deepest of these above it.
// `written`: paths that services write, and whether each is a file. `mounted`: all paths that they mount.
// An error: two written paths fit the name of one existing volume.
Result<std::map<std::string, FolderVolume>> ChooseFolderVolumes(const std::string& stack,
                                                                const std::map<std::string, bool>& written,
                                                                const std::set<std::string>& mounted,
                                                                const KnownVolumes& known);

}  // namespace hs::compose
