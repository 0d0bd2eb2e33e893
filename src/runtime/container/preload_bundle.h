// Lists the files of a preload from its bundle. Blocks on the disk.
#pragma once

#include <filesystem>
#include <optional>

#include "core/volumes/preload_merge.h"

namespace hs {

// `scratch`: a directory that this makes and removes, with all that was in it. Nothing: the bundle cannot be unpacked.
std::optional<PreloadTree> FilesOfPreloadBundle(const std::filesystem::path& bundle,
                                                const std::filesystem::path& scratch);

}  // namespace hs
