#include "runtime/sense/memory_census.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>

#include "runtime/container/memory_groups.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/process/replica_dir.h"
#include "runtime/sense/held_memory.h"
#include "runtime/sense/parse.h"

namespace hs {
namespace {

constexpr std::size_t kOthersNamed =
    64;  // the group of a small box need not hold the machine's largest processes

struct ListedProcess {
  pid_t parent = 0;
  std::string name;
  std::uint64_t resident_bytes = 0;
};
using ProcessList = std::map<pid_t, ListedProcess>;

std::string ProcText(pid_t pid, const char* name) {
  return ReadFile(fmt::format("/proc/{}/{}", pid, name)).value_or("");
}

ProcessList ListProcesses() {
  const auto page_bytes = static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
  ProcessList all;
  for (const std::filesystem::path& path : PathsIn("/proc")) {
    const auto pid = static_cast<pid_t>(std::strtol(path.filename().c_str(), nullptr, 10));
    const std::string text = pid > 0 ? ProcText(pid, "stat") : "";
    const std::optional<ProcessStat> stat = ParseProcessStat(text);
    if (!stat || stat->state == 'Z') continue;
    const std::size_t name = text.find('(') + 1;
    all[pid] = {stat->parent, text.substr(name, text.rfind(')') - name), stat->resident_pages * page_bytes};
  }
  return all;
}

// Both programs have the work's folder as their second argument.
void FindParents(const ProcessList& all, const std::filesystem::path& data_dir,
                 std::vector<CountedWork>& work) {
  const auto real = [](const std::filesystem::path& path) {
    std::error_code unknown;
    return std::filesystem::canonical(path, unknown).string();
  };
  const bool has_one_offs = std::ranges::count(work, 0, &CountedWork::parent) > 0;
  for (const auto& [pid, process] : all) {
    const bool is_task = process.name == "homeostat-task";
    if (!is_task && !(has_one_offs && process.name == "homeostat-shim")) continue;
    // A task or a command that has not called exec yet looks like its parent.
    if (all.contains(process.parent) && all.at(process.parent).name == process.name) continue;
    std::istringstream words(ProcText(pid, "cmdline"));
    std::string folder;
    for (int word = 0; word < 3; ++word) std::getline(words, folder, '\0');
    if (real(folder).empty() || !real(folder).starts_with(real(data_dir) + "/")) continue;
    if (is_task) {
      work.push_back({.user = {.kind = WorkKind::kTask, .priority = 0}, .parent = pid});
      continue;
    }
    const std::optional<ReplicaId> id = ReplicaDir::IdOf(std::filesystem::path(folder).filename());
    for (CountedWork& one : work) {
      if (one.parent == 0 && one.user.id == id) one.parent = pid;
    }
  }
}

void FindBackupPrograms(const ProcessList& all, std::vector<CountedWork>& work) {
  const std::string mark = BackupProgramMark() + '\0';
  const pid_t self = getpid();
  for (const auto& [pid, process] : all) {
    if (process.parent == self && ProcText(pid, "environ").contains(mark))
      work.push_back({.user = {.kind = WorkKind::kBackup, .priority = 0}, .parent = pid});
  }
}

// The cgroup also has what `exec` started. Without one, the processes are the parent's descendants.
void FindProcesses(std::vector<CountedWork>& work, const ProcessList* known) {
  std::erase_if(work, [](const CountedWork& one) { return one.parent == 0; });
  std::multimap<pid_t, pid_t> children;
  for (CountedWork& one : work) {
    if (!one.members.empty()) one.processes = ParsePids(ReadFile(one.members / "cgroup.procs").value_or(""));
    std::erase(one.processes, one.parent);
    if (one.processes.empty()) {
      if (children.empty()) {
        for (const auto& [pid, process] : known != nullptr ? *known : ListProcesses())
          children.emplace(process.parent, pid);
      }
      if (one.user.kind == WorkKind::kBackup) one.processes.push_back(one.parent);
      for (std::vector<pid_t> open{one.parent}; !open.empty();) {
        const auto [first, end] = children.equal_range(open.back());
        open.pop_back();
        for (auto child = first; child != end; ++child)
          open.push_back(one.processes.emplace_back(child->second));
      }
    }
    if (one.processes.empty()) continue;
    one.group = MemoryGroupOf(one.processes.back());
    // One homeostat-task runs many tasks, one after the other.
    one.user.run =
        static_cast<std::uint64_t>(one.user.kind == WorkKind::kTask ? one.processes.front() : one.parent);
  }
  std::erase_if(work, [](const CountedWork& one) { return one.processes.empty(); });
}

// A dump runs in the cgroup of its replica, but counts as a backup. Returns the processes that `replica` loses.
std::vector<pid_t> DetachDumps(CountedWork& replica, const std::vector<CountedWork>& work) {
  std::vector<pid_t> dumps;
  if (replica.user.kind != WorkKind::kReplica) return dumps;
  for (const CountedWork& backup : work) {
    if (backup.user.kind != WorkKind::kBackup) continue;
    for (const pid_t pid : backup.processes) {
      if (std::erase(replica.processes, pid) > 0 ||
          (!replica.own_group.empty() && MemoryGroupOf(pid).starts_with(replica.own_group)))
        dumps.push_back(pid);
    }
  }
  return dumps;
}

void Weigh(CountedWork& work, const ProcessList& all, const std::vector<pid_t>& dumps) {
  const bool has_group = !work.own_group.empty() && work.group.starts_with(work.own_group);
  const std::optional<GroupMemory> charged = has_group ? MemoryOf(work.own_group) : std::nullopt;
  std::uint64_t used =
      charged ? charged->held_bytes + charged->swapped_bytes : HeldBytesOfProcesses(work.processes);
  if (charged) used -= std::min(used, HeldBytesOfProcesses(dumps));
  for (const pid_t pid : work.processes) {
    if (!all.contains(pid) || all.at(pid).resident_bytes <= work.user.largest_bytes) continue;
    work.user.largest_bytes = all.at(pid).resident_bytes;
    work.largest = pid;
  }
  work.user.used_bytes = used;
}

}  // namespace

MemorySample MemoryCensus::Of(const std::string& group, const MemoryLevel& level) const {
  const auto holds = [&](const std::string& below) {
    return group.size() <= 1 || (below + "/").starts_with(group + "/");
  };
  MemorySample sample{level};
  for (const CountedWork& one : work) {
    if (holds(one.group)) sample.users.push_back(one.user);
  }
  const auto other = std::ranges::find_if(others, holds, &Other::group);
  if (other != others.end()) sample.outside = other->process;
  return sample;
}

MemoryCensus ListWork(std::vector<CountedWork> work) {
  FindProcesses(work, nullptr);
  return {std::move(work), {}};
}

MemoryCensus MeasureWork(std::vector<CountedWork> work, const std::filesystem::path& data_dir) {
  ProcessList all = ListProcesses();
  FindParents(all, data_dir, work);
  FindBackupPrograms(all, work);
  FindProcesses(work, &all);
  for (CountedWork& one : work) {
    Weigh(one, all, DetachDumps(one, work));
    for (const pid_t pid : one.processes) all.erase(pid);
  }
  all.erase(getpid());  // The work must never lose its order of kills to make the agent the victim.
  MemoryCensus census{std::move(work), {}};
  for (const auto& [pid, process] : all)
    census.others.push_back({{process.name, static_cast<std::uint32_t>(pid), process.resident_bytes}, {}});
  std::ranges::sort(census.others, std::greater(), [](const auto& other) { return other.process.bytes; });
  census.others.resize(std::min(census.others.size(), kOthersNamed));
  for (auto& other : census.others) other.group = MemoryGroupOf(static_cast<pid_t>(other.process.pid));
  return census;
}

std::uint64_t HeldBytesOfProcesses(const std::vector<pid_t>& processes) {
  std::uint64_t bytes = 0;
  for (const pid_t pid : processes) bytes += HeldBytesOfProcess(pid, processes.size() > 1);
  return bytes;
}

void SetKernelScore(const CountedWork& work, int score) {
  for (const pid_t pid : work.processes) {
    const std::string file = fmt::format("/proc/{}/oom_score_adj", pid);
    if (!WriteInPlace(file, std::to_string(score)) && score < 0) (void)WriteInPlace(file, "0");
  }
}

}  // namespace hs
