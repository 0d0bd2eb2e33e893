#include "runtime/container/memory_groups.h"

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::uint64_t kNoMemoryLimit = std::uint64_t{1} << 60;  // v1 writes "none" as a number above this
constexpr std::uint64_t kStatisticsNoiseBytes = 4 << 20;  // The kernel counts in batches for each core.

std::optional<std::uint64_t> MemoryNumber(const std::string& group, const char* name,
                                          const ControllerMount& mount = TheMemoryMount()) {
  const std::optional<std::uint64_t> number =
      NumberBehind(ReadMemoryFile(group, name, mount).value_or(""), "");
  return number && *number < kNoMemoryLimit ? number : std::nullopt;
}

// Absent: no group is below this one.
std::optional<std::uint64_t> HeldBytesBelow(const std::string& group, const ControllerMount& mount) {
  std::optional<std::uint64_t> sum;
  std::error_code gone;
  for (std::filesystem::directory_iterator entry(mount.PathOf(group, ""), gone), end; entry != end;
       entry.increment(gone)) {
    if (!entry->is_directory(gone)) continue;
    const std::filesystem::path below = std::filesystem::path(group) / entry->path().filename();
    sum = sum.value_or(0) + MemoryOf(below.string(), mount).value_or(GroupMemory{}).held_bytes;
  }
  return sum;
}

}  // namespace

const ControllerMount& TheMemoryMount() {
  static const ControllerMount mount = ControllerMount::Find("memory", "/proc/self");
  return mount;
}

std::optional<std::uint64_t> NumberBehind(std::string_view text, std::string_view name) {
  while (!text.empty()) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    if (!line.starts_with(name)) continue;
    line.remove_prefix(std::min(line.size(), line.find_first_not_of(" \t", name.size())));
    std::uint64_t number = 0;
    if (std::from_chars(line.data(), line.data() + line.size(), number).ec == std::errc()) return number;
  }
  return std::nullopt;
}

std::string MemoryGroupOf(pid_t pid) {
  return TheMemoryMount().GroupOfProcess("/proc/" + (pid == 0 ? "self" : std::to_string(pid)));
}

std::optional<std::string> ReadMemoryFile(const std::string& group, const char* name,
                                          const ControllerMount& mount) {
  const Result<std::string> text = ReadFile(mount.PathOf(group, name));
  return text ? std::optional(*text) : std::nullopt;
}

std::optional<std::uint64_t> MemoryLimitOf(const std::string& group, const ControllerMount& mount) {
  if (!mount.unified) return MemoryNumber(group, "memory.limit_in_bytes", mount);
  const std::optional<std::uint64_t> max = MemoryNumber(group, "memory.max", mount);
  const std::optional<std::uint64_t> high = MemoryNumber(group, "memory.high", mount);
  if (max && high) return std::min(*max, *high);
  return max ? max : high;
}

std::optional<GroupMemory> MemoryOf(const std::string& group, const ControllerMount& mount) {
  const std::optional<std::string> stat = ReadMemoryFile(group, "memory.stat", mount);
  if (!stat) return std::nullopt;
  const auto of = [&](std::string_view name) { return NumberBehind(*stat, name).value_or(0); };
  const auto number = [&](const char* name) { return MemoryNumber(group, name, mount); };
  GroupMemory memory;
  std::uint64_t listed = 0;
  if (mount.unified) {
    const std::uint64_t kernel = of("slab_unreclaimable ") + of("pagetables ") + of("kernel_stack ");
    memory = {of("anon ") + of("shmem ") + of("sock ") + kernel, number("memory.swap.current").value_or(0)};
    listed =
        of("anon ") + of("file ") + of("sock ") + std::max(of("kernel "), kernel + of("slab_reclaimable "));
  } else {
    memory = {of("total_rss ") + of("total_shmem "), of("total_swap ")};
    listed = of("total_rss ") + of("total_cache ") + number("memory.kmem.usage_in_bytes").value_or(0);
  }
  // The charge is always current. The statistics of a group that was read while a group below it changed stay as they
  // were for up to 2 s.
  const std::optional<std::uint64_t> charged =
      number(mount.unified ? "memory.current" : "memory.usage_in_bytes");
  if (!charged) return memory;
  const bool is_late = std::max(listed, *charged) - std::min(listed, *charged) > kStatisticsNoiseBytes;
  if (const std::optional<std::uint64_t> below = is_late ? HeldBytesBelow(group, mount) : std::nullopt) {
    const std::uint64_t freed = listed - std::min(listed, *charged);
    memory.held_bytes = std::max(*below, memory.held_bytes - std::min(memory.held_bytes, freed));
  }
  memory.held_bytes = std::min(memory.held_bytes, *charged);
  return memory;
}

std::optional<std::uint64_t> SwapLimitOf(const std::string& group, const ControllerMount& mount) {
  if (mount.unified) return MemoryNumber(group, "memory.swap.max", mount);
  const std::optional<std::uint64_t> both = MemoryNumber(group, "memory.memsw.limit_in_bytes", mount);
  if (!both) return std::nullopt;
  return *both - std::min(*both, MemoryLimitOf(group, mount).value_or(0));
}

std::optional<std::uint64_t> KernelKillsIn(const std::string& group) {
  if (group.empty() || group == "/") return NumberBehind(ReadFile("/proc/vmstat").value_or(""), "oom_kill ");
  const char* file = TheMemoryMount().unified ? "memory.events" : "memory.oom_control";
  return NumberBehind(ReadMemoryFile(group, file).value_or(""), "oom_kill ");
}

bool HasReachedLimit(const std::string& group, std::uint64_t limit_bytes) {
  if (TheMemoryMount().unified)
    return NumberBehind(ReadMemoryFile(group, "memory.events").value_or(""), "oom ").value_or(0) > 0;
  return MemoryNumber(group, "memory.max_usage_in_bytes").value_or(0) >= limit_bytes - limit_bytes / 20;
}

void ProtectMemory(const std::string& group, std::uint64_t bytes) {
  if (TheMemoryMount().unified)
    (void)WriteInPlace(TheMemoryMount().PathOf(group, "memory.low"), std::to_string(bytes));
}

}  // namespace hs
