#include "runtime/container/memory_groups.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <sstream>

#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::uint64_t kNoMemoryLimit = std::uint64_t{1} << 60;  // v1 writes "none" as a number above this

struct MemoryMount {
  std::string point;  // empty: there is none
  std::string root;   // the group that is at `point`; empty for "/"
  bool unified = true;
};

// A controller is in one hierarchy only, so v1 has it wherever it is mounted.
const MemoryMount& TheMemoryMount() {
  static const MemoryMount mount = [] {
    MemoryMount found;
    std::ifstream mounts("/proc/self/mountinfo");
    for (std::string line; std::getline(mounts, line);) {
      const bool first = line.contains(" - cgroup ") && (line + ",").contains(",memory,");
      if (!first && !(line.contains(" - cgroup2 ") && found.point.empty())) continue;
      std::string skip;
      std::istringstream(line) >> skip >> skip >> skip >> found.root >> found.point;
      if (found.root == "/") found.root.clear();
      found.unified = !first;
      if (first) break;
    }
    return found;
  }();
  return mount;
}

// Empty where the mount does not show the group.
std::string MemoryFilePath(const std::string& group, const char* name) {
  const MemoryMount& mount = TheMemoryMount();
  if (mount.point.empty() || group.empty() || !group.starts_with(mount.root)) return {};
  return mount.point + group.substr(mount.root.size()) + "/" + name;
}

std::optional<std::uint64_t> MemoryNumber(const std::string& group, const char* name) {
  const std::optional<std::uint64_t> number = NumberBehind(ReadMemoryFile(group, name).value_or(""), "");
  return number && *number < kNoMemoryLimit ? number : std::nullopt;
}

}  // namespace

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
  std::ifstream groups("/proc/" + (pid == 0 ? "self" : std::to_string(pid)) + "/cgroup");
  for (std::string line; std::getline(groups, line);) {
    const std::size_t path = line.find(":/");
    if (path == std::string::npos) continue;
    if (TheMemoryMount().unified ? line.starts_with("0::") : line.substr(0, path).contains("memory"))
      return line.substr(path + 1);
  }
  return {};
}

std::optional<std::string> ReadMemoryFile(const std::string& group, const char* name) {
  const Result<std::string> text = ReadFile(MemoryFilePath(group, name));
  return text ? std::optional(*text) : std::nullopt;
}

std::optional<std::uint64_t> MemoryLimitOf(const std::string& group) {
  if (!TheMemoryMount().unified) return MemoryNumber(group, "memory.limit_in_bytes");
  const std::optional<std::uint64_t> max = MemoryNumber(group, "memory.max");
  const std::optional<std::uint64_t> high = MemoryNumber(group, "memory.high");
  if (max && high) return std::min(*max, *high);
  return max ? max : high;
}

std::optional<GroupMemory> MemoryOf(const std::string& group) {
  const std::optional<std::string> stat = ReadMemoryFile(group, "memory.stat");
  if (!stat) return std::nullopt;
  const auto of = [&](std::string_view name) { return NumberBehind(*stat, name).value_or(0); };
  if (!TheMemoryMount().unified) return GroupMemory{of("total_rss ") + of("total_shmem "), of("total_swap ")};
  return GroupMemory{of("anon ") + of("shmem ") + of("slab_unreclaimable ") + of("pagetables ") +
                         of("kernel_stack ") + of("sock "),
                     MemoryNumber(group, "memory.swap.current").value_or(0)};
}

std::optional<std::uint64_t> SwapLimitOf(const std::string& group) {
  if (TheMemoryMount().unified) return MemoryNumber(group, "memory.swap.max");
  const std::optional<std::uint64_t> both = MemoryNumber(group, "memory.memsw.limit_in_bytes");
  if (!both) return std::nullopt;
  return *both - std::min(*both, MemoryLimitOf(group).value_or(0));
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
    (void)WriteInPlace(MemoryFilePath(group, "memory.low"), std::to_string(bytes));
}

}  // namespace hs
