// Reads the tree that overlayfs would show for unpacked layers, without a mount.
//
// No link leads out of the tree, also while a container changes the topmost layer. Blocks on the disk.
#pragma once

#include <sys/stat.h>

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs {

struct StackedFile {
  Fd handle;  // O_PATH
  struct stat info {};

  // Opens the very file again.
  std::string ProcPath() const { return "/proc/self/fd/" + std::to_string(handle.get()); }
};

enum class StackedLinks { kFollowed, kNotFollowed };  // a link that is not followed has nothing below it

// `layers`: the topmost first. Nothing: the tree has no such path.
Result<std::optional<StackedFile>> FindInLayers(const std::vector<std::filesystem::path>& layers,
                                                const std::filesystem::path& path, StackedLinks links);

}  // namespace hs
