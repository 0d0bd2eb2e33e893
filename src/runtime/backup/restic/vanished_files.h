// Tells files that a running service deleted during a backup from files that restic could not read.
#pragma once

#include <filesystem>
#include <string_view>

#include "base/time.h"

namespace hs {

// `errors` is the standard error of `restic backup --json`, which ran in `folder` from `start_ms`. False if it names
// no file. Blocks.
bool LacksOnlyVanishedFiles(std::string_view errors, const std::filesystem::path& folder, WallMs start_ms);

}  // namespace hs
