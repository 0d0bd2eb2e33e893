// A layer of an image -> a directory that overlayfs stacks.
//
// The opposite of a bundle: owners, modes, times, capabilities and hard links are kept, since programs in an
// image rely on them. What a layer removes (OCI image specification, "Whiteouts") becomes what overlayfs
// takes for removed: a device 0:0, and `user.overlay.opaque`, which needs the mount option userxattr. On top of lower
// layers it is removed from their overlay, and the kernel writes these marks.
//
// The archive is not trusted. ConfineTo makes the target the whole world of this process first: no name and
// no link leads out of it. Names that begin above the root are refused, devices are left out (a container has its own /dev),
// number and size are bounded.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/bundle/layer_task.h"

namespace hs::bundle {

struct LayerLimits {
  std::uint64_t bytes = 0;  // of all files together, unpacked; 0: what the disk has room for
  std::uint64_t entries = 4'000'000;
};

inline constexpr std::uint64_t kLayerCpuSecondsMax = 3600;

// The directory becomes this process's root, and only the capabilities that unpacking needs are kept. Needs
// root. `cpu_seconds_max`: 0: no limit.
Result<void> ConfineTo(const std::filesystem::path& target,
                       std::uint64_t cpu_seconds_max = kLayerCpuSecondsMax);

// Covers `target` with an overlay of the folders `below`, for this process alone. What is then changed there is kept in
// `target`, and the kernel lets nothing write to the others. `below`: names beside `target`, the lowest first. Needs root.
Result<void> MountOnLayers(const std::filesystem::path& target, const std::vector<std::string>& below);

// Works in the root directory, after ConfineTo. `needs_fd`: receives the layer's needs; -1: none does. All is on disk when
// it returns.
Result<void> UnpackLayer(int archive_fd, LayerTask::Kind kind, int needs_fd, const LayerLimits& limits = {});

}  // namespace hs::bundle
