// Finds the replicas that an earlier agent has started, and takes them over.
#include <signal.h>

#include <algorithm>
#include <boost/asio/post.hpp>
#include <thread>

#include "core/model/mounts.h"
#include "core/model/shim_port.h"
#include "runtime/container/network_mounts.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"
#include "runtime/process/one_off_id.h"
#include "runtime/process/replica_end.h"
#include "runtime/process/run_as.h"

namespace hs {

std::vector<AdoptedReplica> ProcessHost::Impl::Scan(std::vector<std::string>* problems) {
  std::vector<AdoptedReplica> found;
  std::error_code error;
  for (std::filesystem::directory_iterator it(options_.data_dir / "replicas", error), end;
       !error && it != end; it.increment(error)) {
    const std::string name = it->path().filename();
    const auto id = ReplicaDir::IdOf(name);
    if (id && IsOneOff(*id)) continue;
    std::string problem = id ? Adopt(*id, found) : "not the directory of a replica";
    if (!problem.empty() && problems != nullptr) problems->push_back(it->path().string() + ": " + problem);
  }
  std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
  return found;
}

// Reads one directory; returns what is wrong with it, if anything.
std::string ProcessHost::Impl::Adopt(ReplicaId id, std::vector<AdoptedReplica>& found) {
  auto entry = std::make_unique<ReplicaEntry>(ReplicaDir(options_.data_dir, id), id);
  const ReplicaDir& dir = entry->dir;
  const Result<std::string> encoded = dir.ReadSpec();
  if (!encoded) return "left alone: " + encoded.error().message;
  Result<ServiceSpec> spec = options_.decode_spec(*encoded);
  if (!spec)
    return "left alone: the service definition saved for this replica does not parse: " +
           spec.error().message;
  if (IsForgotten(dir) && !dir.IsLocked()) {
    dir.Retire(spec->name);
    return "";
  }
  entry->spec = *HostedSpec(std::make_shared<const ServiceSpec>(*spec));
  FollowSpec(id, *entry);
  entry->memory_kills.Load();
  if (entry->memory_kills.kills().count > 0) Report(ReplicaMemoryKills{id, entry->memory_kills.kills()});
  entry->address = dir.ReadAddress().value_or(Endpoint{});
  entry->cgroup = dir.ReadCgroup();
  if (!entry->spec.container) entry->run_as = ResolveUser(UserOf(entry->spec)).value_or(RunAs{});
  AdoptedReplica adopted{.id = id, .spec = *spec, .address = entry->address, .restarts = dir.ReadRestarts()};
  adopted.started_ms = dir.StartedMs();
  adopted.first_started_ms = dir.FirstStartedMs();
  entry->restarts = adopted.restarts;
  entry->busy = dir.IsLocked() && WatchAdopted(id, *entry);
  adopted.alive = entry->started = entry->busy;
  if (adopted.alive) {
    adopted.pid = static_cast<std::uint32_t>(entry->pids.child.pid);
    entry->lacks_shim_port = HoldsShimPort(*spec) && !shim_socket_.Adopt(entry->pids.shim.pid, HostAddress());
    // An agent that ended just after the start left the sign there, and the next boot would take work/ for torn.
    asio::post(syncing_, [own = entry->dir] { own.Settle(); });
  } else {
    const ReplicaEnd end = EndOf(id, entry->spec, entry->dir, entry->pids, entry->cgroup);
    adopted.exit_code = end.start_error.empty() ? end.exit_code : 127;
    adopted.term_signal = end.term_signal;
    adopted.done = IsDone(dir);
    adopted.ended_ms = dir.EndedMs();
    std::vector<Input> news;
    entry->memory_kills.Ended(end, false, news);
    ReportAll(std::move(news));
    RemoveGroup(id, *entry);
  }
  entries_[id] = std::move(entry);
  found.push_back(std::move(adopted));
  return "";
}

// The lock is held, so a shim lives; if the last agent died while it was starting, its papers may be a
// moment away.
bool ProcessHost::Impl::WatchAdopted(ReplicaId id, ReplicaEntry& entry) {
  for (int tries = 0; tries < 100 && entry.dir.IsLocked(); ++tries) {
    const std::optional<ShimPids> pids = entry.dir.ReadPids();
    if (pids && IsAlive(pids->shim)) {
      entry.pids = *pids;
      if (Watch(id, entry)) return true;
    }
    std::this_thread::sleep_for(5ms);
  }
  // It never got as far as running anything that is known, or cannot be watched: end it, so that nothing
  // runs unseen.
  if (const pid_t shim = FindByArgument(entry.dir.path()); shim > 1) {
    KillDescendants(shim, 0);
    kill(shim, SIGKILL);
  }
  return false;
}

}  // namespace hs
