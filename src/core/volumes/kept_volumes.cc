#include "core/volumes/kept_volumes.h"

#include <algorithm>

#include "base/text.h"
#include "core/volumes/paths.h"

namespace hs {

bool IsKeptVolume(std::string_view name) {
  constexpr std::string_view kMark = ".kept-";
  constexpr std::string_view kTimeForm = "20270102-030405";
  const std::size_t mark = name.rfind(kMark);
  if (mark == std::string_view::npos) return false;
  const std::string_view time = name.substr(mark + kMark.size());
  return time.size() >= kTimeForm.size() && time.find_first_not_of("0123456789-") == std::string_view::npos;
}

bool HasRoomToKeep(const KeepingCost& cost) {
  constexpr std::uint64_t kFreeBytesMin = std::uint64_t{2} << 30;
  return cost.free_bytes >= cost.copy_bytes + std::min(kFreeBytesMin, cost.disk_bytes / 20);
}

bool IsCheapToKeep(std::uint64_t content_bytes, std::uint64_t free_bytes) {
  return content_bytes <= free_bytes / 10;
}

Result<std::string> PathToRestore(std::string_view text) {
  std::string path;
  for (const std::string_view name : Split(text, '/')) {
    if (name != ".") path = ChildPath(path, name);
  }
  if (path.empty() || HasDotDot(path) || path.contains('\0'))
    return BadInput("'" + std::string(text) +
                    "' is not a path inside the volume: give a file or folder such as uploads/2027, without "
                    "'..'. To restore the whole volume, omit --path");
  return path;
}

}  // namespace hs
