#include "runtime/process/process_host.h"

#include <errno.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>
#include <chrono>
#include <future>
#include <map>
#include <set>

#include "core/model/mounts.h"
#include "core/model/shim_port.h"
#include "runtime/container/memory_groups.h"
#include "runtime/container/network_mounts.h"
#include "runtime/engines/fence_file.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"
#include "runtime/process/cgroup.h"
#include "runtime/process/entry.h"
#include "runtime/process/launch.h"
#include "runtime/process/listeners.h"
#include "runtime/process/one_off_id.h"
#include "runtime/process/pacer.h"
#include "runtime/process/ports.h"
#include "runtime/process/preparation.h"
#include "runtime/process/prober.h"
#include "runtime/process/replica_end.h"
#include "runtime/process/run_as.h"
#include "runtime/process/shim_copy.h"
#include "runtime/process/shim_socket.h"

namespace hs {
namespace {

namespace asio = boost::asio;
namespace fs = std::filesystem;
using boost::system::error_code;
constexpr std::chrono::seconds kReachableWait{5};
constexpr std::size_t kEndsAtOnce = 8;  // processes that are told to end between two pauses
constexpr Duration kEndsPause = 5ms;
constexpr Duration kAdmitPause = 50ms;
constexpr std::size_t kPreparedAtOnce = 4;  // each with a time limit (BundleStore)

}  // namespace

class ProcessHost::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report)
      : io_(io),
        options_(std::move(options)),
        report_(std::move(report)),
        cgroups_(options_.node, options_.use_cgroups),
        ports_(options_.node) {
    for (fs::path* path : {&options_.data_dir, &options_.shim}) *path = fs::absolute(*path);
    containers_ = std::make_shared<ContainerRunner>(ContainersOf(options_));
    binds_ = BindsFor(options_);
  }

  void Shutdown() {  // handlers that are still queued find the host gone; processes run on
    closed_ = true;
    entries_.clear();
    layers_.stop();  // a layer that waits to be unpacked does not keep the agent from ending
    layers_.join();
    disk_.join();
    syncing_.stop();
    syncing_.join();
  }

  // ------------------------------------------------------------------------------------------------ finding

  std::vector<AdoptedReplica> Scan(std::vector<std::string>* problems) {
    std::vector<AdoptedReplica> found;
    std::error_code error;
    for (fs::directory_iterator it(options_.data_dir / "replicas", error), end; !error && it != end;
         it.increment(error)) {
      const std::string name = it->path().filename();
      const auto id = ReplicaDir::IdOf(name);
      if (id && IsOneOff(*id)) continue;
      std::string problem = id ? Adopt(*id, found) : "not the directory of a replica";
      if (!problem.empty() && problems != nullptr) problems->push_back(it->path().string() + ": " + problem);
    }
    std::sort(found.begin(), found.end(), [](const auto& a, const auto& b) { return a.id < b.id; });
    return found;
  }

  // ------------------------------------------------------------------------------------------------ orders

  void Start(StartReplica order) {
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

  void Prepare(const StartReplica& order, const std::shared_ptr<const ServiceSpec>& asked) {
    ReplicaEntry* entry = Find(order.id);
    if (entry == nullptr) return;
    if (const Result<void> admitted = options_.admits(*order.spec); !admitted) {
      auto timer = std::make_shared<asio::steady_timer>(io_, kAdmitPause);
      return timer->async_wait(
          [self = weak_from_this(), timer, order, asked, why = admitted.error()](error_code) {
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

  std::shared_ptr<ContainerRunner> containers() const { return containers_; }
  std::shared_ptr<ProcessBinds> binds() const { return binds_; }
  std::vector<std::string> UsersOf(const std::string& volume) const { return UsersIn(entries_, volume); }

  void Pace(std::function<void()> end) { ends_.Do(std::move(end)); }

  void Signal(const SignalReplica& order) {
    ReplicaEntry* entry = Find(order.id);
    if (entry == nullptr || !entry->started || !IsAlive(entry->pids.child)) return;
    const int number = SignalNumber(order.signal);
    // Of a container its process 1, as with Docker: what the others get is for that to say.
    const pid_t whom = entry->spec.container ? entry->pids.child.pid : -entry->pids.child.pid;
    entry->told_to_end = kill(whom, number != 0 ? number : SIGTERM) == 0;
  }

  void Kill(ReplicaId id) {
    const ReplicaEntry* entry = Find(id);
    if (entry == nullptr || !IsAlive(entry->pids.shim)) return;
    if (CgroupTree::Kill(entry->cgroup)) return;
    KillDescendants(entry->pids.shim.pid, IsAlive(entry->pids.child) ? entry->pids.child.pid : 0);
  }

  void Evict(ReplicaId id, pid_t shim, const std::string& cause) {
    ReplicaEntry* entry = Find(id);
    if (entry == nullptr || entry->pids.shim.pid != shim || !IsAlive(entry->pids.child)) return;
    Kill(id);
    std::vector<Input> news;
    entry->memory_kills.Evicted(cause, news);
    ReportAll(std::move(news));
  }

  void CountMemoryKills() {
    if (entries_.empty()) return;
    const std::optional<std::uint64_t> machine_kills = KernelKillsIn("/");
    std::vector<Input> news;
    for (const auto& [id, entry] : entries_) {
      if (entry->started) entry->memory_kills.LookIfAnyKilled(machine_kills, news);
    }
    shared_kills_.Look();
    ReportAll(std::move(news));
  }

  void Forget(ReplicaId id) {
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
  void Abandon() {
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

  void CompareData(const ProbeReplica& order) {
    const ReplicaEntry* entry = Find(order.id);
    const auto data = entry == nullptr || entry->busy ? std::nullopt : entry->data;
    asio::post(disk_, [self = weak_from_this(), &io = io_, order, data] {
      asio::post(io,
                 [self, result = ProbeResult{order.id, order.probe, data && data->IsUnchanged(), "", {}}] {
                   if (const auto host = self.lock()) host->Report(result);
                 });
    });
  }

  void Probe(const ProbeReplica& order) {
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

  bool HasOwnNetwork(const ReplicaEntry& entry) const {
    const IpAddress& ip = entry.address.ip;
    const bool may_be_host = ip == options_.advertised || ip.IsLoopback();  // HostAddress() opens a socket
    return entry.spec.container && (!may_be_host || ip != HostAddress());
  }

  const ServiceSpec* SpecOf(ReplicaId id) const {
    return entries_.contains(id) ? &entries_.at(id)->spec : nullptr;
  }

  Result<const ReplicaEntry*> Enterable(ReplicaId id) const {
    const auto found = entries_.find(id);
    if (found == entries_.end() || !found->second->started)
      return BadInput("the replica is no longer running");
    if (JobWords(found->second->spec.command) > 0)
      return BadInput("the service is a job, whose tasks run on all boxes: see 'homeostat jobs'");
    return found->second.get();
  }

  Result<ReplicaAccess> AccessTo(ReplicaId id) const {
    const Result<const ReplicaEntry*> found = Enterable(id);
    if (!found) return std::unexpected(found.error());
    const ReplicaEntry& entry = **found;
    const ProcessName process = entry.spec.container ? entry.pids.child : entry.pids.shim;
    if (!IsAlive(process)) return BadInput("the replica is no longer running");
    return ReplicaAccess{entry.spec.container.has_value(), process.pid, entry.run_as.words,
                         entry.dir.path() / WorkingDirOf(entry.spec), entry.address};
  }

  Result<SpawnRequest> ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                   const std::string& user, bool terminal,
                                   const std::vector<std::string>& variables,
                                   const std::string& directory) const {
    const Result<const ReplicaEntry*> found = Enterable(id);
    if (!found) return std::unexpected(found.error());
    const ReplicaEntry& entry = **found;
    const ServiceSpec spec = StartingIn(entry.spec, directory);
    if (entry.spec.container) {
      const Result<std::string> known = containers_->UserIn(entry.dir.path(), entry.spec, user);
      if (!known) return std::unexpected(known.error());
      std::vector<std::string> words =
          containers_->ExecWords(entry.dir.path(), id, command, *known, terminal);
      std::vector<std::string> more;
      for (const std::string& variable : variables) more.push_back("--env=" + variable);
      if (!directory.empty()) more.push_back("--cwd=" + spec.working_dir);
      // The last options, before the container's name and the command.
      words.insert(words.end() - std::ssize(command) - 1, more.begin(), more.end());
      return SpawnRequest{std::move(words), {}};
    }
    LaunchPlace place = PlaceOf(options_, id, entry);
    if (!user.empty()) {
      const Result<RunAs> run_as = ResolveUser(user);
      if (!run_as) return std::unexpected(run_as.error());
      place.run_as = *run_as;
    }
    SpawnRequest request = BesideRequest("--exec", spec, place, command);
    if (terminal) request.environment.emplace_back(kTerminalKind);
    SetVariables(request, variables);
    return request;
  }

  std::vector<RunningReplica> Running() const { return RunningIn(entries_); }
  // Shims of all releases block this signal.
  void ContinueShims() {
    for (const auto& [id, entry] : entries_) {
      if (entry->shim_end != nullptr)
        syscall(SYS_pidfd_send_signal, entry->shim_end->native_handle(), SIGCONT, nullptr, 0);
    }
  }

  Endpoint ShimPort() const {
    const auto lacks = [](const auto& entry) { return entry.second->busy && entry.second->lacks_shim_port; };
    return std::ranges::any_of(entries_, lacks) ? Endpoint{} : shim_socket_.address();
  }
  void SetDoorUrl(std::string url) { options_.door_url = std::move(url); }
  std::string Containment() const { return cgroups_.Describe(); }
  std::string WeakContainment() const { return cgroups_.Works() ? "" : cgroups_.Describe(); }

  fs::path LogDir(ReplicaId id) const {
    const ReplicaDir dir(options_.data_dir, id);
    std::error_code error;
    const fs::path ended = fs::exists(dir.path(), error) ? fs::path() : dir.FindEnded();
    return ended.empty() ? dir.path() : ended;
  }

 private:
  ReplicaEntry* Find(ReplicaId id) {
    const auto it = entries_.find(id);
    return it == entries_.end() ? nullptr : it->second.get();
  }

  // Under the shim, which the container gets as descriptor 3. Bare where the box cannot run it so.
  SpawnRequest CheckInContainer(const ProbeReplica& order, const ReplicaEntry& entry) {
    if (!shim_copy_) shim_copy_ = SealedCopyOf(options_.shim);
    std::vector<std::string> command = order.check.command;
    if (shim_copy_) command.insert(command.begin(), {"/proc/self/fd/3", "--check"});
    SpawnRequest request;
    request.argv = containers_->ExecWords(entry.dir.path(), order.id, command);
    if (shim_copy_) request.argv.insert(std::ranges::find(request.argv, "exec") + 1, "--preserve-fds=1");
    request.fd3 = shim_copy_.get();
    return request;
  }

  void Report(Input input) {
    asio::post(io_, [self = weak_from_this(), input = std::move(input)]() mutable {
      if (const auto host = self.lock(); host && !host->closed_) host->report_(std::move(input));
    });
  }

  void ReportAll(std::vector<Input> news) {
    for (Input& input : news) Report(std::move(input));
  }

  void FollowSpec(ReplicaId id, ReplicaEntry& entry) const {
    entry.memory_kills.SetSpec(entry.spec, IsGrouped(entry.spec) ? GroupOf(options_.node, id) : "");
  }

  const std::string& UserOf(const ServiceSpec& spec) const {
    return spec.user.empty() ? options_.work_user : spec.user;
  }

  // Reads one directory; returns what is wrong with it, if anything.
  std::string Adopt(ReplicaId id, std::vector<AdoptedReplica>& found) {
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
    AdoptedReplica adopted{
        .id = id, .spec = *spec, .address = entry->address, .restarts = dir.ReadRestarts()};
    adopted.started_ms = dir.StartedMs();
    adopted.first_started_ms = dir.FirstStartedMs();
    entry->restarts = adopted.restarts;
    entry->busy = dir.IsLocked() && WatchAdopted(id, *entry);
    adopted.alive = entry->started = entry->busy;
    if (adopted.alive) {
      adopted.pid = static_cast<std::uint32_t>(entry->pids.child.pid);
      entry->lacks_shim_port =
          HoldsShimPort(*spec) && !shim_socket_.Adopt(entry->pids.shim.pid, HostAddress());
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
  bool WatchAdopted(ReplicaId id, ReplicaEntry& entry) {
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

  // Its end will be noticed. False, with errno set, when it has already gone or descriptors are short.
  bool Watch(ReplicaId id, ReplicaEntry& entry) {
    const int fd = OpenPidfd(entry.pids.shim.pid);
    if (fd < 0) return false;
    entry.shim_end = std::make_unique<Pipe>(io_, fd);
    const std::uint64_t start = StartTimeOf(entry.pids.shim.pid);
    if (start == 0 || start != entry.pids.shim.start) return false;
    AwaitEnd(id, entry);
    return true;
  }

  // ------------------------------------------------------------------------------------------------ starting

  void Launch(ReplicaId id, Prepared& prepared) {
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
  Result<SpawnRequest> RequestFor(ReplicaId id, ReplicaEntry& entry, Prepared& prepared) {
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

  void RemoveGroup(ReplicaId id, ReplicaEntry& entry) {
    IsGrouped(entry.spec) ? containers_->Clear(id) : ClearProcess(options_.node, id, entry);
    entry.memory_kills.GroupRemoved();
  }

  IpAddress HostAddress() const {
    if (IsBindable(options_.advertised) && !options_.advertised.IsUnspecified()) return options_.advertised;
    return IpAddress::V4(127, 0, 0, 1);
  }

  // -1: there is none.
  int OpenShimSocket() {
    if (shim_socket_.fd() >= 0) return shim_socket_.fd();
    std::set<std::uint16_t> taken;
    for (const auto& [id, entry] : entries_) taken.insert(entry->address.port);
    const IpAddress host = HostAddress();
    shim_socket_.Open({host, ports_.Take(host, 0, taken)});
    return shim_socket_.fd();
  }

  bool GiveAddress(ReplicaEntry& entry, const ContainerNetwork& network) {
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

  void ReadStatus(ReplicaId id, ReplicaEntry& entry) {
    entry.status->async_read_some(asio::buffer(entry.status_chunk),
                                  [self = weak_from_this(), id](error_code error, std::size_t got) {
                                    if (error == asio::error::operation_aborted) return;
                                    const auto host = self.lock();
                                    ReplicaEntry* found = host ? host->Find(id) : nullptr;
                                    if (found == nullptr || found->status == nullptr) return;
                                    found->status_text.append(found->status_chunk.data(), got);
                                    if (!error) return host->ReadStatus(id, *found);
                                    host->StatusComplete(id, *found);
                                  });
  }

  void StatusComplete(ReplicaId id, ReplicaEntry& entry) {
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

  void NotStarted(ReplicaId id, ReplicaEntry& entry, const std::string& why, ReasonCode code = {}) {
    entry.busy = false;
    report_(ReplicaStartFailed{id, why, code});
    if (ReplicaEntry* left = Find(id); left != nullptr && left->forget) Forget(id);
  }

  // ------------------------------------------------------------------------------------------------ ending

  void AwaitEnd(ReplicaId id, ReplicaEntry& entry) {
    entry.shim_end->async_wait(Pipe::wait_read, [self = weak_from_this(), id](error_code error) {
      const auto host = error ? nullptr : self.lock();
      ReplicaEntry* found = host ? host->Find(id) : nullptr;
      if (found == nullptr || found->shim_end == nullptr) return;
      if (!HasEnded(found->shim_end->native_handle())) return host->AwaitEnd(id, *found);
      host->ShimEnded(id);
    });
  }

  void ShimEnded(ReplicaId id) {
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

  asio::io_context& io_;
  ProcessHostOptions options_;
  std::function<void(Input)> report_;
  CgroupTree cgroups_;
  PortRange ports_;
  std::map<ReplicaId, std::unique_ptr<ReplicaEntry>> entries_;
  Pacer ends_{io_, kEndsAtOnce, kEndsPause};
  bool closed_ = false;
  SharedGroupKills shared_kills_;
  Fd shim_copy_;
  ShimSocket shim_socket_;
  std::shared_ptr<ContainerRunner> containers_;
  std::shared_ptr<ProcessBinds> binds_;
  std::vector<std::shared_future<void>> detaching_;  // of replicas that were forgotten
  asio::thread_pool disk_{kPreparedAtOnce};
  asio::thread_pool layers_{kPreparedAtOnce};  // unpacks them
  asio::thread_pool syncing_{1};               // waits for the disk to have what was unpacked
};

ProcessHost::ProcessHost(asio::io_context& io, ProcessHostOptions options, std::function<void(Input)> report)
    : impl_(std::make_shared<Impl>(io, std::move(options), std::move(report))) {}
ProcessHost::~ProcessHost() { impl_->Shutdown(); }

std::vector<AdoptedReplica> ProcessHost::Scan(std::vector<std::string>* problems) {
  return impl_->Scan(problems);
}
void ProcessHost::Start(const StartReplica& order) { impl_->Start(order); }
void ProcessHost::Signal(const SignalReplica& order) {
  impl_->Pace([impl = impl_.get(), order] { impl->Signal(order); });
}
void ProcessHost::Kill(const KillReplica& order) {
  impl_->Pace([impl = impl_.get(), id = order.id] { impl->Kill(id); });
}
void ProcessHost::Forget(const ForgetReplica& order) { impl_->Forget(order.id); }
void ProcessHost::Evict(ReplicaId id, pid_t shim, const std::string& cause) { impl_->Evict(id, shim, cause); }
void ProcessHost::CountMemoryKills() { impl_->CountMemoryKills(); }
void ProcessHost::Abandon() { impl_->Abandon(); }
Result<SpawnRequest> ProcessHost::ExecRequest(ReplicaId id, const std::vector<std::string>& command,
                                              const std::string& user, bool terminal,
                                              const std::vector<std::string>& variables,
                                              const std::string& directory) const {
  return impl_->ExecRequest(id, command, user, terminal, variables, directory);
}
const ServiceSpec* ProcessHost::SpecOf(ReplicaId id) const { return impl_->SpecOf(id); }
Result<ReplicaAccess> ProcessHost::AccessTo(ReplicaId id) const { return impl_->AccessTo(id); }
std::shared_ptr<ProcessBinds> ProcessHost::binds() const { return impl_->binds(); }
std::shared_ptr<ContainerRunner> ProcessHost::containers() const { return impl_->containers(); }
std::vector<std::string> ProcessHost::UsersOf(const std::string& volume) const {
  return impl_->UsersOf(volume);
}
void ProcessHost::Probe(const ProbeReplica& order) { impl_->Probe(order); }
std::vector<RunningReplica> ProcessHost::Running() const { return impl_->Running(); }
void ProcessHost::ContinueShims() { impl_->ContinueShims(); }
Endpoint ProcessHost::ShimPort() const { return impl_->ShimPort(); }
void ProcessHost::SetDoorUrl(std::string url) { impl_->SetDoorUrl(std::move(url)); }
std::string ProcessHost::Containment() const { return impl_->Containment(); }
std::string ProcessHost::WeakContainment() const { return impl_->WeakContainment(); }
std::filesystem::path ProcessHost::LogDir(ReplicaId id) const { return impl_->LogDir(id); }

}  // namespace hs
