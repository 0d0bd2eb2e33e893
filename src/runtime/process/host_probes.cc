// Runs the health checks of replicas.
#include <algorithm>
#include <boost/asio/post.hpp>

#include "runtime/os/spawn.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"
#include "runtime/process/listeners.h"
#include "runtime/process/prober.h"
#include "runtime/process/shim_copy.h"

namespace hs {

void ProcessHost::Impl::CompareData(const ProbeReplica& order) {
  const ReplicaEntry* entry = Find(order.id);
  const auto data = entry == nullptr || entry->busy ? std::nullopt : entry->data;
  asio::post(disk_, [self = weak_from_this(), &io = io_, order, data] {
    asio::post(io, [self, result = ProbeResult{order.id, order.probe, data && data->IsUnchanged(), "", {}}] {
      if (const auto host = self.lock()) host->Report(result);
    });
  });
}

void ProcessHost::Impl::Probe(const ProbeReplica& order) {
  if (order.compares_data) return CompareData(order);
  const ProbeDone done = [self = weak_from_this(),
                          asked = std::chrono::steady_clock::now()](ProbeResult result) {
    const auto host = self.lock();
    if (!host || host->closed_) return;
    if (ReplicaEntry* timed = host->Find(result.id)) timed->SetProbing(false);
    ReplicaEntry* probed = result.healthy ? host->Find(result.id) : nullptr;
    const auto now = std::chrono::steady_clock::now();
    if (probed != nullptr && !probed->health_s && now < probed->may_wait_until &&
        !host->options_.reachable(probed->spec.name)) {
      result.healthy = false;
      result.detail =
          "the replica is healthy, but its box's proxy does not route requests from other boxes to it yet";
      probed = nullptr;
    }
    if (probed != nullptr && probed->started)
      probed->health_s = std::chrono::duration<double>(now - asked).count();
    if (ReplicaEntry* own = host->Find(result.id); own != nullptr && own->started)
      own->wrong_port.Explain(MonotonicNow(), own->spec, own->address, own->pids.child.pid,
                              host->HasOwnNetwork(*own), result);
    host->report_(Input(std::move(result)));
  };
  ReplicaEntry* entry = Find(order.id);
  if (entry == nullptr || !entry->busy) {
    return Report(ProbeResult{order.id, order.probe, false, "the replica is not running on this box", {}});
  }
  const bool own_network = HasOwnNetwork(*entry);
  if (order.check.kind == HealthKind::kNone)
    return Report(
        LookAtListeners(order, entry->pids.child.pid, own_network && entry->spec.network_mode.empty()));
  entry->SetProbing(true);
  if (order.check.kind != HealthKind::kCommand) return ProbeNetwork(io_, order, !own_network, done);
  SpawnRequest request =
      entry->spec.container
          ? CheckInContainer(order, *entry)
          : BesideRequest("--run", entry->spec, PlaceOf(options_, order.id, *entry), order.check.command);
  entry->end_check = ProbeCommand(io_, order, std::move(request), done);
}

bool ProcessHost::Impl::HasOwnNetwork(const ReplicaEntry& entry) const {
  const IpAddress& ip = entry.address.ip;
  const bool may_be_host = ip == options_.advertised || ip.IsLoopback();  // HostAddress() opens a socket
  return entry.spec.container && (!may_be_host || ip != HostAddress());
}

// Under the shim, which the container gets as descriptor 3. Bare where the box cannot run it so.
SpawnRequest ProcessHost::Impl::CheckInContainer(const ProbeReplica& order, const ReplicaEntry& entry) {
  if (!shim_copy_) shim_copy_ = SealedCopyOf(options_.shim);
  std::vector<std::string> command = order.check.command;
  if (shim_copy_) command.insert(command.begin(), {"/proc/self/fd/3", "--check"});
  SpawnRequest request;
  request.argv = containers_->ExecWords(entry.dir.path(), order.id, command);
  if (shim_copy_) request.argv.insert(std::ranges::find(request.argv, "exec") + 1, "--preserve-fds=1");
  request.fd3 = shim_copy_.get();
  return request;
}

}  // namespace hs
