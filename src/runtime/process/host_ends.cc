// Ends replicas, and reports those that have ended.
#include <errno.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/asio/post.hpp>

#include "runtime/container/memory_groups.h"
#include "runtime/container/network_mounts.h"
#include "runtime/os/spawn.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"
#include "runtime/process/replica_end.h"

namespace hs {

void ProcessHost::Impl::Signal(const SignalReplica& order) {
  ReplicaEntry* entry = Find(order.id);
  if (entry == nullptr || !entry->started || !IsAlive(entry->pids.child)) return;
  const int number = SignalNumber(order.signal);
  // Of a container its process 1, as with Docker: what the others get is for that to say.
  const pid_t whom = entry->spec.container ? entry->pids.child.pid : -entry->pids.child.pid;
  entry->told_to_end = kill(whom, number != 0 ? number : SIGTERM) == 0;
}

void ProcessHost::Impl::Kill(ReplicaId id) {
  const ReplicaEntry* entry = Find(id);
  if (entry == nullptr || !IsAlive(entry->pids.shim)) return;
  if (CgroupTree::Kill(entry->cgroup)) return;
  KillDescendants(entry->pids.shim.pid, IsAlive(entry->pids.child) ? entry->pids.child.pid : 0);
}

void ProcessHost::Impl::Evict(ReplicaId id, pid_t shim, const std::string& cause) {
  ReplicaEntry* entry = Find(id);
  if (entry == nullptr || entry->pids.shim.pid != shim || !IsAlive(entry->pids.child)) return;
  Kill(id);
  std::vector<Input> news;
  entry->memory_kills.Evicted(cause, news);
  ReportAll(std::move(news));
}

void ProcessHost::Impl::CountMemoryKills() {
  if (entries_.empty()) return;
  const std::optional<std::uint64_t> machine_kills = KernelKillsIn("/");
  std::vector<Input> news;
  for (const auto& [id, entry] : entries_) {
    if (entry->started) entry->memory_kills.LookIfAnyKilled(machine_kills, news);
  }
  shared_kills_.Look();
  ReportAll(std::move(news));
}

void ProcessHost::Impl::Forget(ReplicaId id) {
  ReplicaEntry* entry = Find(id);
  if (entry == nullptr) return;
  if (entry->busy) {
    entry->forget = true;
    Kill(id);
    return;
  }
  RemoveGroup(id, *entry);
  NoteForgotten(entry->dir);
  std::erase_if(detaching_, [](const auto& one) { return one.wait_for(0s) == std::future_status::ready; });
  auto detached = std::make_shared<std::promise<void>>();
  detaching_.push_back(detached->get_future().share());
  asio::post(disk_, [dir = entry->dir, service = entry->spec.name, id, detached,
                     detach = entry->spec.container ? options_.detach : nullptr] {
    if (detach) detach(id);
    detached->set_value();
    dir.Retire(service);
  });
  entries_.erase(id);
}

// Not by its cgroup, as others are killed: on the same box the replica of which it is a copy is in that too.
void ProcessHost::Impl::Abandon() {
  closed_ = true;
  disk_.join();
  for (const auto& [id, entry] : entries_) {
    if (IsAlive(entry->pids.shim)) {
      KillDescendants(entry->pids.shim.pid, IsAlive(entry->pids.child) ? entry->pids.child.pid : 0);
      kill(entry->pids.shim.pid, SIGKILL);
    }
    entry->dir.Retire(entry->spec.name);
  }
  entries_.clear();
}

// Shims of all releases block this signal.
void ProcessHost::Impl::ContinueShims() {
  for (const auto& [id, entry] : entries_) {
    if (entry->shim_end != nullptr)
      syscall(SYS_pidfd_send_signal, entry->shim_end->native_handle(), SIGCONT, nullptr, 0);
  }
}

// Its end will be noticed. False, with errno set, when it has already gone or descriptors are short.
bool ProcessHost::Impl::Watch(ReplicaId id, ReplicaEntry& entry) {
  const int fd = OpenPidfd(entry.pids.shim.pid);
  if (fd < 0) return false;
  entry.shim_end = std::make_unique<Pipe>(io_, fd);
  const std::uint64_t start = StartTimeOf(entry.pids.shim.pid);
  if (start == 0 || start != entry.pids.shim.start) return false;
  AwaitEnd(id, entry);
  return true;
}

void ProcessHost::Impl::RemoveGroup(ReplicaId id, ReplicaEntry& entry) {
  IsGrouped(entry.spec) ? containers_->Clear(id) : ClearProcess(options_.node, id, entry);
  entry.memory_kills.GroupRemoved();
}

void ProcessHost::Impl::AwaitEnd(ReplicaId id, ReplicaEntry& entry) {
  entry.shim_end->async_wait(Pipe::wait_read, [self = weak_from_this(), id](boost::system::error_code error) {
    const auto host = error ? nullptr : self.lock();
    ReplicaEntry* found = host ? host->Find(id) : nullptr;
    if (found == nullptr || found->shim_end == nullptr) return;
    if (!HasEnded(found->shim_end->native_handle())) return host->AwaitEnd(id, *found);
    host->ShimEnded(id);
  });
}

void ProcessHost::Impl::ShimEnded(ReplicaId id) {
  ReplicaEntry* entry = Find(id);
  if (entry == nullptr) return;
  waitpid(entry->pids.shim.pid, nullptr, WNOHANG);  // not our child when an earlier agent started it
  entry->shim_end.reset();
  if (entry->end_check) entry->end_check();
  if (entry->status != nullptr) {  // it said something and ended at once
    ssize_t got;
    while ((got = read(entry->status->native_handle(), entry->status_chunk.data(),
                       entry->status_chunk.size())) > 0) {
      entry->status_text.append(entry->status_chunk.data(), static_cast<std::size_t>(got));
    }
    StatusComplete(id, *entry);
    if ((entry = Find(id)) == nullptr) return;
  }
  const ReplicaEnd end = EndOf(id, entry->spec, entry->dir, entry->pids, entry->cgroup);
  const bool was_started = entry->started;
  std::vector<Input> news;
  std::string why = entry->memory_kills.Ended(end, !entry->told_to_end && shared_kills_.AreRecent(), news);
  ReportAll(std::move(news));
  RemoveGroup(id, *entry);
  entry->pids = {};
  entry->started = entry->busy = false;
  if (!was_started) {
    const std::string told =
        entry->status_text.starts_with("exec ") ? entry->status_text.substr(5) : end.start_error;
    return NotStarted(id, *entry, StartTrouble(entry->spec, told));
  }
  if (!entry->told_to_end) NoteEnd(entry->dir, end);
  report_(ReplicaExited{id, end.exit_code, end.term_signal, std::move(why)});
  if (ReplicaEntry* left = Find(id); left != nullptr && left->forget) Forget(id);
}

}  // namespace hs
