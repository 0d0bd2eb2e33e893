// Rules for what a restore replaces: which part of a volume it may replace, and whether the former content is
// kept as the volume VOLUME.kept-TIME. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace hs {

bool IsKeptVolume(std::string_view name);

struct KeepingCost {
  std::uint64_t disk_bytes = 0;  // the size of the disk that would keep the content
  std::uint64_t free_bytes = 0;  // while both the former and the restored content exist
  std::uint64_t copy_bytes = 0;  // 0 if the former content is on that disk already
};
// Services write to the same disk, so 2 GiB must stay free, or 5% of a small disk.
bool HasRoomToKeep(const KeepingCost& cost);
// Content of at most a tenth of the free space is kept on any disk, since its deletion would hardly help.
bool IsCheapToKeep(std::uint64_t content_bytes, std::uint64_t free_bytes);

// Normalises the argument of `backup restore --path` to a form such as a/b. A leading slash means the top of
// the volume. Refuses the whole volume, and any path with "..".
Result<std::string> PathToRestore(std::string_view text);

}  // namespace hs
