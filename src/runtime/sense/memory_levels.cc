#include "runtime/sense/memory_levels.h"

#include <algorithm>
#include <sstream>

#include "runtime/container/memory_groups.h"
#include "runtime/sense/parse.h"

namespace hs {
namespace {

std::optional<double> StalledSeconds(std::string_view text) {
  const std::optional<PressureText> pressure = ParsePressure(text);
  return pressure ? std::optional(static_cast<double>(pressure->full_total_us) / 1e6) : std::nullopt;
}

// ZFS gives its cache back as the page cache does, down to c_min, but MemAvailable leaves it out. Lines are NAME TYPE VALUE.
std::uint64_t ZfsCacheBytes(std::string_view arcstats) {
  std::uint64_t size = 0;
  std::uint64_t least = 0;
  std::istringstream lines{std::string(arcstats)};
  for (std::string line; std::getline(lines, line);) {
    std::string name;
    std::string type;
    std::uint64_t value = 0;
    std::istringstream(line) >> name >> type >> value;
    if (name == "size") size = value;
    if (name == "c_min") least = value;
  }
  return size - std::min(size, least);
}

}  // namespace

std::optional<MemoryLevel> MemoryLevels::OfMachine() {
  const std::string_view text = meminfo_.Read(buffer_).value_or("");
  const std::optional<MemInfo> info = ParseMemInfo(text);
  if (!info || info->total_bytes == 0) return std::nullopt;
  MemoryLevel level{info->total_bytes, info->available_bytes,
                    NumberBehind(text, "SwapFree:").value_or(0) << 10};
  if (!level.IsTight()) return level;
  level.available_bytes += ZfsCacheBytes(zfs_.Read(buffer_).value_or(""));
  level.stalled_seconds = StalledSeconds(pressure_.Read(buffer_).value_or(""));
  return level;
}

std::optional<MemoryLevel> MemoryLevels::Read(const std::string& group) {
  const std::optional<MemoryLevel> machine = OfMachine();
  if (group.empty() || !machine) return machine;
  const std::optional<std::uint64_t> limit = MemoryLimitOf(group);
  const std::optional<GroupMemory> used = MemoryOf(group);
  if (!limit || !used || *limit == 0 || *limit >= machine->total_bytes) return std::nullopt;
  MemoryLevel level{*limit, *limit - std::min(*limit, used->held_bytes), machine->swap_free_bytes};
  if (const auto swap = level.swap_free_bytes == 0 ? std::nullopt : SwapLimitOf(group))
    level.swap_free_bytes = std::min(level.swap_free_bytes, *swap - std::min(*swap, used->swapped_bytes));
  if (!level.IsTight()) return level;
  // A group of v1 has no pressure of its own, and the machine's may be another group's.
  level.stalled_seconds = StalledSeconds(ReadMemoryFile(group, "memory.pressure").value_or(""));
  return level;
}

void AddLimitedGroups(std::string group, std::set<std::string>& limited) {
  while (group.starts_with('/')) {
    if (MemoryLimitOf(group)) limited.insert(group);
    if (group == "/") return;
    group.resize(std::max<std::size_t>(1, group.rfind('/')));
  }
}

}  // namespace hs
