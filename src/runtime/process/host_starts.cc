// Starts a replica: prepares its files, gives it an address, and runs its shim.
#include <errno.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <set>

#include "core/model/mounts.h"
#include "core/model/shim_port.h"
#include "runtime/container/memory_groups.h"
#include "runtime/container/network_mounts.h"
#include "runtime/engines/fence_file.h"
#include "runtime/os/spawn.h"
#include "runtime/process/host_impl.h"
#include "runtime/process/launch.h"

namespace hs {

void ProcessHost::Impl::Start(StartReplica order) {
  const auto asked = std::exchange(order.spec, HostedSpec(order.spec));
  auto& entry = entries_.try_emplace(order.id, nullptr).first->second;
  if (entry == nullptr)
    entry = std::make_unique<ReplicaEntry>(ReplicaDir(options_.data_dir, order.id), order.id);
  std::string why = options_.barred(*order.spec);
  if (order.spec->command.empty()) why = "the service has no command";
  if (entry->busy) why = "the replica is already running on this box";
  if (!why.empty()) return Report(ReplicaStartFailed{order.id, std::move(why)});
  entry->busy = true;
  entry->started = entry->told_to_end = false;
  entry->spec = *order.spec;
  FollowSpec(order.id, *entry);
  entry->needs_shim_port = HoldsShimPort(*asked);
  entry->restarts = order.restarts;
  entry->health_s.reset();
  Prepare(order, asked);
}

void ProcessHost::Impl::Prepare(const StartReplica& order, const std::shared_ptr<const ServiceSpec>& asked) {
  ReplicaEntry* entry = Find(order.id);
  if (entry == nullptr) return;
  if (const Result<void> admitted = options_.admits(*order.spec); !admitted) {
    auto timer = std::make_shared<asio::steady_timer>(io_, kAdmitPause);
    return timer->async_wait(
        [self = weak_from_this(), timer, order, asked, why = admitted.error()](boost::system::error_code) {
          const auto host = self.lock();
          ReplicaEntry* waiting = host && !host->closed_ ? host->Find(order.id) : nullptr;
          if (waiting == nullptr) return;
          if (waiting->forget || why.reaction != Reaction::kRetryLater)
            return host->NotStarted(order.id, *waiting, why.message);
          host->Prepare(order, asked);
        });
  }
  const auto prepare = [self = weak_from_this(), &io = io_, &syncing = syncing_, dir = entry->dir, order,
                        binds = binds_, containers = containers_, encoded = options_.encode_spec(*asked),
                        user = UserOf(*order.spec), detaching = detaching_, data_dir = options_.data_dir] {
    // It must not join the network of a replica that was forgotten a moment ago.
    if (!NetworkOwnerOf(*order.spec).empty())
      for (const auto& detached : detaching) detached.wait();
    const std::string freed = order.spec->container ? dir.DiscardLayerIfFull() : "";
    auto data = order.records_data ? DataRecord::Of(data_dir, *order.spec) : std::nullopt;
    auto made = std::make_shared<Prepared>(PrepareOnDisk(dir, order, encoded, user, *binds, *containers));
    made->data = std::move(data);
    asio::post(io, [self, id = order.id, made, freed, name = ReplicaName(order.spec->name, order.id)] {
      const auto host = self.lock();
      if (host && !freed.empty()) host->Report(Happened{{"disk.freed", name, freed}});
      if (host) host->Launch(id, *made);
    });
    asio::post(syncing, [dir, containers] {
      dir.Settle();
      containers->layers().Settle();
    });
  };
  if (!order.spec->container || containers_->layers().HasAll(ContainerRunner::LayersOf(*order.spec)))
    return asio::post(disk_, prepare);
  // A layer of a gigabyte takes its time, and others go on starting meanwhile.
  asio::post(layers_, [prepare, &disk = disk_, containers = containers_, spec = order.spec] {
    if (containers->WhyNot().empty()) (void)containers->layers().Ensure(ContainerRunner::LayersOf(*spec));
    asio::post(disk, prepare);  // and what went wrong is told there
  });
}

void ProcessHost::Impl::Launch(ReplicaId id, Prepared& prepared) {
  ReplicaEntry* entry = Find(id);
  if (entry == nullptr) return;
  if (prepared.data) entry->data = std::move(prepared.data);
  if (entry->forget) return NotStarted(id, *entry, "the replica was removed before it started");
  if (!prepared.error.empty()) return NotStarted(id, *entry, prepared.error, prepared.code);
  entry->run_as = prepared.run_as;
  if (!GiveAddress(*entry, prepared.container.network))
    return NotStarted(id, *entry, "every port that this box can assign to replicas is in use");
  Result<SpawnRequest> request = RequestFor(id, *entry, prepared);
  if (!request) return NotStarted(id, *entry, request.error().message);
  const int stop_signal = SignalNumber(entry->spec.stop_signal);
  request->environment.insert(request->environment.begin(),
                              fmt::format("HOMEOSTAT_STOP={}:{}", stop_signal != 0 ? stop_signal : SIGTERM,
                                          ToMs(entry->spec.stop_grace)));
  if (entry->spec.singleton == Singleton::kFence) {
    const auto file = FenceFile(std::filesystem::absolute(options_.data_dir), entry->spec.name);
    request->environment.insert(request->environment.begin(), "HOMEOSTAT_FENCE=" + file.string());
  }
  if (entry->needs_shim_port) request->standard[0] = OpenShimSocket();
  entry->lacks_shim_port = entry->needs_shim_port && request->standard[0] < 0;
  Result<ShimStart> shim = StartShim(*std::move(request), std::move(prepared.lock));
  if (!shim) return NotStarted(id, *entry, shim.error().message);
  entry->pids = {{}, {shim->pid, StartTimeOf(shim->pid)}};
  entry->status_text.clear();
  if (!Watch(id, *entry)) {
    entry->status_text =
        fmt::format("exec cannot monitor the process that supervises the replica: {}", strerror(errno));
    kill(shim->pid, SIGKILL);
    waitpid(shim->pid, nullptr, 0);
    return ShimEnded(id);
  }
  entry->status = std::make_unique<Pipe>(io_, shim->status.Release());
  ReadStatus(id, *entry);
}

// Makes its cgroup too, unless runc does.
Result<SpawnRequest> ProcessHost::Impl::RequestFor(ReplicaId id, ReplicaEntry& entry, Prepared& prepared) {
  entry.cgroup = IsGrouped(entry.spec) ? containers_->CgroupOf(id) : cgroups_.Make(id);
  entry.dir.WriteCgroup(entry.cgroup);
  if (!entry.spec.container)
    return ReplicaRequest(entry.spec, PlaceOf(options_, id, entry), prepared.names, prepared.binds);
  auto launch =
      containers_->LaunchOf(entry.dir.path(), id, WithVariables(entry.spec, options_.variables(entry.spec)),
                            std::move(prepared.container));
  if (!launch) return std::unexpected(launch.error());
  return SpawnRequest{std::move(launch->argv), std::move(launch->environment)};
}

IpAddress ProcessHost::Impl::HostAddress() const {
  if (IsBindable(options_.advertised) && !options_.advertised.IsUnspecified()) return options_.advertised;
  return IpAddress::V4(127, 0, 0, 1);
}

// -1: there is none.
int ProcessHost::Impl::OpenShimSocket() {
  if (shim_socket_.fd() >= 0) return shim_socket_.fd();
  std::set<std::uint16_t> taken;
  for (const auto& [id, entry] : entries_) taken.insert(entry->address.port);
  const IpAddress host = HostAddress();
  shim_socket_.Open({host, ports_.Take(host, 0, taken)});
  return shim_socket_.fd();
}

bool ProcessHost::Impl::GiveAddress(ReplicaEntry& entry, const ContainerNetwork& network) {
  const IpAddress host = HostAddress();
  if (entry.spec.container) {
    entry.address = {network.address.IsUnspecified() ? host : network.address, entry.spec.container->port};
    entry.dir.WriteAddress(entry.address);
    return true;
  }
  std::set<std::uint16_t> taken;
  for (const auto& [id, other] : entries_) {
    if (other.get() != &entry) taken.insert(other->address.port);
  }
  entry.address = {host, ports_.Take(host, entry.address.port, taken)};
  entry.dir.WriteAddress(entry.address);
  return entry.address.port != 0;
}

void ProcessHost::Impl::ReadStatus(ReplicaId id, ReplicaEntry& entry) {
  entry.status->async_read_some(
      asio::buffer(entry.status_chunk),
      [self = weak_from_this(), id](boost::system::error_code error, std::size_t got) {
        if (error == asio::error::operation_aborted) return;
        const auto host = self.lock();
        ReplicaEntry* found = host ? host->Find(id) : nullptr;
        if (found == nullptr || found->status == nullptr) return;
        found->status_text.append(found->status_chunk.data(), got);
        if (!error) return host->ReadStatus(id, *found);
        host->StatusComplete(id, *found);
      });
}

void ProcessHost::Impl::StatusComplete(ReplicaId id, ReplicaEntry& entry) {
  entry.status.reset();
  if (!entry.status_text.starts_with("pid ")) return;  // the shim's end tells the rest
  if (const std::optional<ShimPids> pids = entry.dir.ReadPids()) {
    entry.pids.child = pids->child;
  } else {  // the disk is full: the number was told, but is not written anywhere
    entry.pids.child.pid = static_cast<pid_t>(std::strtol(entry.status_text.c_str() + 4, nullptr, 10));
    entry.pids.child.start = StartTimeOf(entry.pids.child.pid);
  }
  entry.started = true;
  entry.may_wait_until = std::chrono::steady_clock::now() + kReachableWait;
  report_(ReplicaStarted{id, static_cast<std::uint32_t>(entry.pids.child.pid), entry.address});
}

void ProcessHost::Impl::NotStarted(ReplicaId id, ReplicaEntry& entry, const std::string& why,
                                   ReasonCode code) {
  entry.busy = false;
  report_(ReplicaStartFailed{id, why, code});
  if (ReplicaEntry* left = Find(id); left != nullptr && left->forget) Forget(id);
}

}  // namespace hs
