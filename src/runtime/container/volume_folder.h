// Which folder holds a volume on this box: DATA/volumes, or the mount of its mirror.
//
// A link DATA/volume-links/NAME names the mount. Only its text is read, since every access below a held mount blocks.
#pragma once

#include <filesystem>
#include <map>
#include <string>

#include "base/result.h"

namespace hs {

// These three never block on a mirror.
std::filesystem::path VolumeFolder(const std::filesystem::path& data_dir, const std::string& volume);
bool IsInMirror(const std::filesystem::path& data_dir, const std::string& volume);
// `mounts`: absolute, by volume. All other links go.
Result<void> LinkMirroredVolumes(const std::filesystem::path& data_dir,
                                 const std::map<std::string, std::string>& mounts);

// Fails where the volume's mirror is not mounted: its folder would be made empty on the box's own disk. May block.
Result<void> CheckMirrorMounted(const std::filesystem::path& data_dir, const std::string& volume);

// A free name in DATA/volumes for the former content of a volume: VOLUME.kept-TIME.
std::string KeptVolumeName(const std::filesystem::path& data_dir, const std::string& volume);

}  // namespace hs
