#include "runtime/door/door.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <signal.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <map>
#include <optional>
#include <utility>

#include "base/backoff.h"
#include "base/text.h"
#include "core/door/door_errors.h"
#include "runtime/door/agent_socket.h"
#include "runtime/door/commands.h"
#include "runtime/door/control.h"
#include "runtime/door/door_files.h"
#include "runtime/door/drains.h"
#include "runtime/door/ending.h"
#include "runtime/door/files.h"
#include "runtime/door/forwarding.h"
#include "runtime/door/held_ports.h"
#include "runtime/door/limits.h"
#include "runtime/door/processes.h"
#include "runtime/door/refusals.h"
#include "runtime/door/renewals.h"
#include "runtime/door/sessions.h"
#include "runtime/door/starting.h"
#include "runtime/door/waiting.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/process/proc_tree.h"

namespace hs {

namespace asio = boost::asio;
using asio::awaitable;
using asio::use_awaitable;
using boost::system::error_code;
using WallTimer = std::chrono::steady_clock;

namespace {

constexpr Duration kAskTimeout = 2s;
constexpr Duration kReloadTimeout = 10s;
constexpr Duration kStuck = 5s;  // three questions to a worker; more would fill its master's own socket
constexpr Duration kPoll = 10ms;
// The master starts itself afresh at a start and a reload, and forgets who was asking: ask again soon.
constexpr Duration kPollTimeout = 100ms;
constexpr Duration kRetry = 1s;         // something HAProxy could not do now, such as deleting a busy server
constexpr Duration kRetryRefused = 5s;  // a refused configuration or a port in use
constexpr Duration kLook = 5s;          // whether it still answers, when nothing else is asked of it
constexpr Duration kLookAtAll = 60s;    // all its servers, when nothing has changed
constexpr Duration kBackoffFirst = 200ms;
constexpr Duration kBackoffMax = 10s;
constexpr std::size_t kOldWorkersMax = 16;  // each has the connections between two reloads, and takes 14 MB

// The address of `server` (BACKEND/SERVER), which is among `backends`. Empty unless the door sends HTTP to another box there.
Endpoint AddressToReset(const Backends& backends, std::string_view server) {
  const std::string backend(TakeUpTo(server, '/'));
  return backend.starts_with("b_") ? backends.at(backend).at(std::string(server)).address : Endpoint{};
}

}  // namespace

struct HaproxyDoor::Impl : std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& io_context, DoorConfig door_config, OnStatus callback)
      : io(io_context), config(std::move(door_config)), on_status(std::move(callback)), wake(io_context) {
    config.connections_max = ConnectionsWithinLimit(config.connections_max);
  }

  // One round's outcome.
  struct Round {
    std::vector<Condition> errors;
    std::optional<Duration> again;
    bool undecided = false;  // too early to say whether all is well
    void Retry(Duration after) { again = again ? std::min(*again, after) : after; }
    void Failed(Condition error, Duration after) {
      errors.push_back(std::move(error));
      Retry(after);
    }
    void Failed(const Error& error, Duration after) { Failed(Condition(error.message, {error.code}), after); }
    void Hangs(std::string error) { Failed(Condition(std::move(error), {ReasonCode::kDoorDown}), kRetry); }
  };

  awaitable<void> Run();
  awaitable<void> Converge(Round& round);
  awaitable<void> Start(const DoorTable& table, const std::string& wanted, Round& round);
  awaitable<bool> Reload(const DoorTable& table, const std::string& wanted, const HaproxyProcesses& before,
                         Round& round);
  awaitable<void> Adjust(const DoorTable& table, const HaproxyProcesses& processes, bool reloads,
                         Round& round);
  awaitable<bool> Tell(const std::vector<std::string>& commands, const Backends& before,
                       const HaproxyProcesses& processes, Round& round);
  awaitable<void> AdjustMap(std::string path, std::optional<Routes>& known, Routes wanted, Round& round);
  awaitable<Result<std::string>> AskWorker(const std::string& command);
  awaitable<void> Watch(pid_t master);
  awaitable<void> Sleep(Duration duration);
  awaitable<void> End(std::function<void()> done);

  std::map<std::string, Routes> MapsOf(const DoorTable& table) const {
    return DoorMapsOf(table, sites, config, secure_open);
  }
  Result<void> WriteMaps(const DoorTable& table) const {
    return WriteDoorFiles(table, sites, config, secure_open);
  }
  awaitable<bool> BlameServices(const DoorTable& table, Round& round);
  // HAProxy has just read them.
  void KnowMaps(std::map<std::string, Routes> read) {
    for (auto& [path, map] : read) maps[path] = std::move(map);
  }
  std::set<Endpoint> TakenPorts(const DoorTable& table, bool running, Round& round) const;
  void AwaitAnswer(Round& round);
  bool HoldsPortsInstead();
  awaitable<bool> LookBriefly(Round& round);
  void Close();
  // Its pid file is not written yet.
  bool IsStarting() const {
    return WallTimer::now() < started_at + kReloadTimeout && !ProcessesOf(config).empty();
  }
  void Report(const Round& round);
  void Wake() { wake.expires_at(WallTimer::time_point::min()); }

  asio::io_context& io;
  DoorConfig config;
  DoorPorts ports;
  OnStatus on_status;
  asio::steady_timer wake;

  std::shared_ptr<LimitedServices> limited = std::make_shared<LimitedServices>();
  std::shared_ptr<Drains> drains = std::make_shared<Drains>();
  bool needed = false;  // once true, it stays so
  HeldPorts held{io, [this] {
                   needed = true;
                   drains->unused = false;
                   Wake();
                 }};
  AgentSocket agent_socket{io};
  WakeGate gate{io};
  DoorTable want;
  DoorSites want_sites;
  DoorSites sites;  // of this round, without those of refused services
  RefusedServices refused_services;
  Renewals renewals;
  bool secure_open = false;  // nobody else has the place for HTTPS
  std::uint64_t generation = 0;
  bool closed = false;   // the owner is gone
  bool started = false;  // Run() runs

  std::string loaded;  // the configuration HAProxy runs; empty: not known to run
  std::map<std::string, std::optional<Routes>> maps;  // by path, as HAProxy has them; none: to be asked
  std::string refused;                                // shape of the configuration that was refused last
  std::string refusal;                                // in HAProxy's words
  WallTimer::time_point refused_until{};
  Backoff backoff{kBackoffFirst, kBackoffMax};
  WallTimer::time_point start_not_before{};
  WallTimer::time_point started_at{};
  std::optional<WallTimer::time_point> silent_since;  // the master
  std::optional<WallTimer::time_point> stuck_since;   // the worker, though its master answers
  pid_t watched = 0;
  pid_t newest_worker = 0;
  bool first_round = true;
  // The last whole round, if it left nothing to do.
  struct Settled {
    std::uint64_t generation = 0;
    pid_t worker = 0;
    WallTimer::time_point until{};
  } settled;
  std::optional<DoorStatus> reported;
  std::set<std::string> served;  // backends it had when its status was told last
  std::uint64_t told_generation = 0;
  std::vector<std::function<void()>> awaiting_status;
};

HaproxyDoor::HaproxyDoor(asio::io_context& io, DoorConfig config, OnStatus on_status, OnDrain on_idle,
                         OnDrain on_busy)
    : impl_(std::make_shared<Impl>(io, std::move(config), std::move(on_status))) {
  impl_->drains->on_idle = std::move(on_idle);
  impl_->drains->on_busy = std::move(on_busy);
}

HaproxyDoor::~HaproxyDoor() {
  impl_->on_status = nullptr;
  impl_->Close();
}

void HaproxyDoor::Impl::Close() {
  closed = true;
  limited->Close();
  drains->closed = true;
  agent_socket.Close();
  gate.Close();
  held.Release();
  Wake();
}

Result<DoorPorts> HaproxyDoor::Prepare() {
  constexpr std::size_t kSocketPathMax = 92;  // HAProxy binds PATH.PID.tmp first, of 107 bytes at most
  if (MasterSocketPath(impl_->config).size() > kSocketPathMax) {
    return BadInput(
        fmt::format("the path of the door's socket is longer than {} bytes: {}; use a shorter data directory",
                    kSocketPathMax, MasterSocketPath(impl_->config)));
  }
  if (const Result<void> made = MakeWorkersFolder(impl_->config); !made) return std::unexpected(made.error());
  const Result<DoorPorts> ports = ChoosePorts(impl_->config);
  if (ports) impl_->ports = *ports;
  return ports;
}

void HaproxyDoor::Apply(DoorTable table, bool needed) {
  impl_->needed = impl_->needed || (needed && !table.services.empty());
  impl_->gate.Expect(GateTableOf(table));
  const DoorTable before = std::exchange(impl_->want, std::move(table));
  // Many changes, such as the address of a replica that starts, leave the door's part of the table as it is.
  if (impl_->settled.worker == 0 || before != impl_->want) ++impl_->generation;
  if (!impl_->drains->unused) impl_->limited->names = WithReplicasHere(impl_->want);
  impl_->limited->NoteChange(before, impl_->want);
  impl_->drains->watch.Take(impl_->want);
  if (impl_->drains->on_idle && !impl_->drains->watch.empty() && !impl_->drains->looking) {
    impl_->drains->looking = true;
    asio::co_spawn(impl_->io, WatchDrains(impl_->config, impl_->drains), asio::detached);
  }
  if (!impl_->started) {
    impl_->started = true;
    asio::co_spawn(impl_->io, KeepLimits(impl_->config, impl_->limited), asio::detached);
    asio::co_spawn(
        impl_->io, [impl = impl_]() { return impl->Run(); }, asio::detached);
  } else {
    impl_->Wake();
  }
}

void HaproxyDoor::Secure(DoorSites sites) {
  if (sites == impl_->want_sites) return;
  impl_->want_sites = std::move(sites);
  ++impl_->generation;
  impl_->Wake();
}

void HaproxyDoor::Confine(std::string range) {
  if (range == impl_->config.confined_range) return;
  impl_->config.confined_range = std::move(range);
  ++impl_->generation;
  impl_->Wake();
}

bool HaproxyDoor::Serves(const std::string& service) const {
  return (impl_->reported && DoorErrorConcerns(*impl_->reported, service)) ||
         impl_->served.contains("in_" + service);
}

void HaproxyDoor::AwaitStatus(std::function<void()> done) {
  if (!impl_->started || impl_->closed || impl_->told_generation == impl_->generation) return done();
  impl_->awaiting_status.push_back(std::move(done));
}

WakeGate& HaproxyDoor::gate() { return impl_->gate; }

int HaproxyDoor::worker() const { return impl_->newest_worker; }

void HaproxyDoor::LookAtLimits() { impl_->limited->Look(); }

void HaproxyDoor::ReadCoresBy(std::function<double(const std::string&)> read) {
  impl_->limited->read_cores = std::move(read);
}

void HaproxyDoor::OnSamples(std::function<void(std::vector<ReplicaSample>)> take) {
  impl_->limited->on_samples = std::move(take);
}

void HaproxyDoor::KeepKinds(std::function<std::string(const std::string&)> read,
                            std::function<void(const std::string&, std::string)> write) {
  impl_->limited->read_kinds = std::move(read);
  impl_->limited->write_kinds = std::move(write);
}

void HaproxyDoor::Shutdown(std::function<void()> done) {
  impl_->Close();
  asio::co_spawn(
      impl_->io, [impl = impl_, call = std::move(done)]() mutable { return impl->End(std::move(call)); },
      asio::detached);
}

awaitable<void> HaproxyDoor::Impl::Run() {
  const auto self = shared_from_this();
  while (!closed) {
    const std::uint64_t seen = generation;
    Round round;
    wake.expires_at(WallTimer::time_point::max());
    const Result<void> listens = agent_socket.Open(config);
    const Result<void> holds = gate.Open(config);
    co_await Converge(round);
    if (!holds) round.Failed(holds.error(), kRetryRefused);
    if (!listens) round.Retry(kRetryRefused);  // other boxes route for this door meanwhile
    if (closed) co_return;
    if (seen != generation) continue;
    Report(round);
    if (closed || seen != generation) continue;
    // Woken during the round (HAProxy died, say): the timer was set to the past and is left alone.
    const Duration again =
        std::min(round.again.value_or(Duration::max()), loaded.empty() ? Duration::max() : kLook);
    if (wake.expiry() != WallTimer::time_point::min() && again != Duration::max()) wake.expires_after(again);
    error_code error;
    co_await wake.async_wait(asio::redirect_error(use_awaitable, error));
  }
}

void HaproxyDoor::Impl::Report(const Round& round) {
  const DoorStatus status = DoorStatusOf(round.errors);
  if (round.undecided) return;
  served = BackendNamesOf(loaded);
  if (drains->unused) {
    for (const DoorService& service : want.services) served.insert("in_" + service.name);
  }
  told_generation = generation;
  if (reported != status && on_status) {
    reported = status;
    on_status(status);
  }
  for (const auto& done : std::exchange(awaiting_status, {})) done();
}

awaitable<void> HaproxyDoor::Impl::Sleep(Duration duration) {
  asio::steady_timer timer(io, duration);
  error_code error;
  co_await timer.async_wait(asio::redirect_error(use_awaitable, error));
}

awaitable<Result<std::string>> HaproxyDoor::Impl::AskWorker(const std::string& command) {
  co_return co_await AskHaproxy(MasterSocketPath(config), "@1 " + command, kAskTimeout);
}

// A dead master is noticed at once, not at the next change.
awaitable<void> HaproxyDoor::Impl::Watch(pid_t master) {
  const auto self = shared_from_this();
  RaiseCpuShare(master);
  const int fd = OpenPidfd(master);
  if (fd >= 0) {
    asio::posix::stream_descriptor ended(io, fd);
    error_code error;
    co_await ended.async_wait(asio::posix::stream_descriptor::wait_read,
                              asio::redirect_error(use_awaitable, error));
  } else {
    co_await Sleep(kRetry);
  }
  if (watched == master) watched = 0;
  Wake();
}

std::set<Endpoint> HaproxyDoor::Impl::TakenPorts(const DoorTable& table, bool running, Round& round) const {
  std::vector<Condition> problems;
  std::set<Endpoint> taken =
      PortsOfOthers(DoorBinds(table, config), running ? BindsOf(loaded) : held.endpoints(), problems);
  for (Condition& problem : problems) round.Failed(std::move(problem), kRetryRefused);
  return taken;
}

// True: HAProxy need not run yet. Whatever is amiss makes it start, since that names the cause.
bool HaproxyDoor::Impl::HoldsPortsInstead() {
  if (!needed && loaded.empty() && !(want.services.empty() && held.empty())) {
    const bool first = held.empty();
    needed = (first && (RunningMaster(config) != 0 || FindProgram(config.binary).empty())) ||
             !held.Hold(want, config, ports);
    if (needed && first) held.Release();
  }
  drains->unused = !needed && !held.empty();
  if (drains->unused) {
    limited->names.clear();
  } else if (!held.empty()) {
    limited->names = WithReplicasHere(want);
  }
  return drains->unused;
}

// A whole round costs as much as there are boxes behind the door. While nothing changes, an answer of the same worker is
// enough. False: a whole round is due.
awaitable<bool> HaproxyDoor::Impl::LookBriefly(Round& round) {
  const Settled last = std::exchange(settled, {});
  if (last.generation != generation || WallTimer::now() >= last.until || watched == 0) co_return false;
  const Result<pid_t> worker = co_await AskWhichWorker(config, kAskTimeout);
  if (!worker && worker.error().reaction == Reaction::kRetryLater) {
    stuck_since = WallTimer::now();
    round.Hangs("HAProxy's worker does not answer: " + worker.error().message);
    co_return true;
  }
  if (!worker || *worker != last.worker) co_return false;
  settled = last;
  co_return true;
}

awaitable<void> HaproxyDoor::Impl::Converge(Round& round) {
  if (HoldsPortsInstead()) co_return;
  const bool enough = co_await LookBriefly(round);
  if (enough) co_return;
  const std::uint64_t seen = generation;
  DoorTable table = want;
  sites = want_sites;
  const std::vector<Condition> not_served = refused_services.TakeOut(table, sites);
  config.sites_mark = config.tls_door ? MarkOf(sites) : "";
  std::optional<HaproxyProcesses> processes = co_await AskProcesses(config, kAskTimeout);
  // The previous agent may have been killed while it had paused a worker (socket_reset.h).
  if (std::exchange(first_round, false) && processes) {
    if (processes->worker > 0) kill(processes->worker, SIGCONT);
    for (const pid_t old : processes->old_workers) kill(old, SIGCONT);
  }
  if (!processes && table.services.empty() && not_served.empty() && loaded.empty() && held.empty()) {
    // Nothing to do yet.
    if (FindProgram(config.binary).empty()) round.Failed(kHaproxyMissing, kRetryRefused);
    if (RunningMaster(config) == 0) (void)TakenPorts(table, false, round);  // said in `round`
    co_return;
  }
  const bool may_answer = !processes && (RunningMaster(config) != 0 || IsStarting());
  if (!processes && !may_answer) co_await KillHaproxy(config);
  round.errors = Problems(table, config);
  round.errors.insert(round.errors.end(), not_served.begin(), not_served.end());
  if (may_answer) {  // its ports would look like those of another program
    AwaitAnswer(round);
    if (!silent_since) co_await KillHaproxy(config);
    co_return;
  }
  if (processes) held.Release();  // it has the sockets, or its own beside them
  if (processes && loaded.empty())
    loaded = ReadFile(ConfigPath(config)).value_or("");  // taken over from an earlier agent
  const std::set<Endpoint> taken = TakenPorts(table, processes.has_value(), round);
  secure_open = config.tls_door && !taken.contains(config.tls_door);
  const std::string wanted = RenderConfig(table, config, ports, taken);
  if (!processes) {
    co_await Start(table, wanted, round);
    co_return;
  }
  silent_since.reset();
  newest_worker = processes->worker;
  if (watched != processes->master) {
    watched = processes->master;
    asio::co_spawn(io, Watch(watched), asio::detached);
  }
  if (processes->old_workers.size() > kOldWorkersMax) kill(processes->old_workers.back(), SIGTERM);
  loaded = co_await renewals.Apply(config, sites, loaded, processes->worker);
  const bool reloads = ShapeOf(wanted) != ShapeOf(loaded);
  // Before a reload too: the worker that gives way must cut what hangs on dead servers.
  co_await Adjust(table, *processes, reloads, round);
  bool renews = false;
  if (!reloads) renews = co_await CanRenewHaproxy(config, processes->master);
  if (!reloads && !renews && round.errors.empty() && !round.again)
    settled = {seen, processes->worker, WallTimer::now() + kLookAtAll};
  if (!reloads && !renews) co_return refused.clear();
  if (co_await Reload(table, wanted, *processes, round)) {
    round.Retry(0ms);  // servers that changed meanwhile, and what the new worker says it has
  }
}

// The process is there and does not answer: it is starting, reloading, or stuck. Never start a second one
// beside it, since the kernel would let both have the ports.
void HaproxyDoor::Impl::AwaitAnswer(Round& round) {
  const auto now = WallTimer::now();
  if (!silent_since) silent_since = now;
  if (now - *silent_since < kAskTimeout) {
    round.undecided = true;
    round.Retry(kPoll);
    return;
  }
  round.Hangs("HAProxy does not answer");
  if (now - *silent_since > kReloadTimeout) silent_since.reset();  // it is ended
}

// True: some services are to blame for a refusal, and the next round goes on without them.
awaitable<bool> HaproxyDoor::Impl::BlameServices(const DoorTable& table, Round& round) {
  const bool found = co_await refused_services.Find(table, sites, config, ports);
  if (!found) co_return false;
  round.undecided = true;
  round.Retry(0ms);
  co_return true;
}

awaitable<void> HaproxyDoor::Impl::Start(const DoorTable& table, const std::string& wanted, Round& round) {
  const auto now = WallTimer::now();
  if (now < start_not_before) {
    round.Failed(refusal.empty() ? "HAProxy exited and is being restarted" : refusal, start_not_before - now);
    co_return;
  }
  const Duration wait = backoff.Next();
  start_not_before = now + wait;
  auto read = MapsOf(table);
  Result<void> written = WriteMaps(table);
  if (written) written = ReplaceFile(ConfigPath(config), wanted);
  if (!written) {
    held.Release();
    round.Failed(written.error(), wait);
    co_return;
  }
  const Result<void> ran = co_await StartHaproxy(config, held.Offer(config));
  if (!ran) {
    refusal = ran.error().message;
    const bool blamed = co_await BlameServices(table, round);
    if (blamed) start_not_before = {};
    if (!blamed) held.Release();  // a refusal is better than a wait without an end
    round.Failed(refusal, wait);
    co_return;
  }
  refusal.clear();
  started_at = WallTimer::now();
  loaded = wanted;
  KnowMaps(std::move(read));
  // A start that lasts resets the back-off: the next round finds it running.
  for (Duration waited{}; waited < kAskTimeout; waited += kPoll) {
    if (co_await AskProcesses(config, kPollTimeout)) {
      held.Release();
      round.Retry(0ms);
      co_return;
    }
    co_await Sleep(kPoll);
  }
  round.Failed("HAProxy started, but does not answer", wait);
}

awaitable<bool> HaproxyDoor::Impl::Reload(const DoorTable& table, const std::string& wanted,
                                          const HaproxyProcesses& before, Round& round) {
  const std::string shape = ShapeOf(wanted);
  if (shape == refused && WallTimer::now() < refused_until) {
    round.Failed(refusal, kRetryRefused);
    co_return false;
  }
  const std::string candidate = ConfigPath(config) + ".new";
  const std::string previous = ReadFile(ConfigPath(config)).value_or("");
  auto read = MapsOf(table);
  Result<void> result = WriteMaps(table);
  if (result) result = ReplaceFile(candidate, wanted);
  if (result) result = co_await CheckHaproxyConfig(config.binary, candidate);
  if (result) {
    result = ReplaceFile(ConfigPath(config), wanted);
    if (result) result = co_await ReloadHaproxy(config, before.reloads);
    if (!result) (void)ReplaceFile(ConfigPath(config), previous);
  } else if (result.error().reaction == Reaction::kFixInput) {
    const bool blamed = co_await BlameServices(table, round);
    if (blamed) co_return false;
  }
  if (!result) {
    refused = shape;
    refusal = result.error().message;
    refused_until = WallTimer::now() + kRetryRefused;
    round.Failed(refusal, kRetryRefused);
    co_return false;
  }
  loaded = wanted;
  KnowMaps(std::move(read));
  refused.clear();
  asio::co_spawn(io, LiftLimits(config, before.worker, WithReplicasHere(table)), asio::detached);
  co_return true;
}

// What changes at run time. Routes change between those who come and those who go, so that each leads to somebody.
awaitable<void> HaproxyDoor::Impl::Adjust(const DoorTable& table, const HaproxyProcesses& processes,
                                          bool reloads, Round& round) {
  const Result<std::string> answer = co_await AskWorker("show servers state");
  Result<Backends> have = answer ? ParseServersState(*answer) : std::unexpected(answer.error());
  const auto now = WallTimer::now();
  if (!have) {
    if (!stuck_since) stuck_since = now;
    round.Hangs("HAProxy's worker does not answer: " + have.error().message);
    if (now - *stuck_since < kStuck) co_return;
    stuck_since.reset();
    kill(processes.worker, SIGKILL);  // its master ends with it, and is started afresh
    co_return;
  }
  stuck_since.reset();
  for (const std::string& name : BackendNamesOf(loaded)) (*have)[name];
  backoff.Reset();
  ServerCommands commands =
      ServerCommandsOf(*have, WithForwarders(BackendsOf(table), table), DoorServerWriter(table, config));
  if (!co_await Tell(commands.come, *have, processes, round)) co_return;
  gate.Reached(GateTableOf(table));
  if (reloads) {  // routes still lead to who drains; the next worker does not know them
    std::erase_if(commands.go, [](const std::string& command) { return command.ends_with(" state drain"); });
  } else {
    co_await asio::post(
        io, use_awaitable);  // Held requests are released first: maps take long with many services.
    for (auto& [path, wanted_map] : MapsOf(table)) co_await AdjustMap(path, maps[path], wanted_map, round);
  }
  co_await Tell(commands.go, *have, processes, round);
}

// False: HAProxy does not answer.
awaitable<bool> HaproxyDoor::Impl::Tell(const std::vector<std::string>& commands, const Backends& before,
                                        const HaproxyProcesses& processes, Round& round) {
  for (const std::string& command : commands) {
    if (command.starts_with(kShutdownSessions)) {
      const std::string server = command.substr(kShutdownSessions.size());
      const Endpoint address = AddressToReset(before, server);
      const Result<void> ended =
          co_await EndSessions(MasterSocketPath(config), processes.worker, server, address, kAskTimeout);
      if (!ended) {
        round.Failed(ended.error(), kRetry);
        co_return false;
      }
      for (const pid_t old : processes.old_workers)
        (void)co_await EndSessions(MasterSocketPath(config), old, server, address, kAskTimeout);
      continue;
    }
    const Result<std::string> done = co_await AskWorker(command);
    if (!done) {
      round.Failed(done.error(), kRetry);
      co_return false;
    }
    if (IsAccepted(command, *done)) continue;
    if (command.starts_with("del server")) {
      round.Retry(kRetry);  // its last requests are still running
    } else {
      round.Failed(fmt::format("HAProxy refuses '{}': {}", command, done->substr(0, 200)), kRetry);
    }
  }
  co_return true;
}

awaitable<void> HaproxyDoor::Impl::AdjustMap(std::string path, std::optional<Routes>& known, Routes wanted,
                                             Round& round) {
  // Without a door of its own, a box's HAProxy has no use for most maps, and refuses what it has not loaded.
  if (loaded.find(EscapeWord(path)) == std::string::npos) co_return;
  if (!known) {
    const Result<std::string> answer = co_await AskWorker("show map " + EscapeWord(path));
    if (!answer) {
      round.Failed(answer.error(), kRetry);
      co_return;
    }
    known = ParseMap(*answer);
  }
  if (*known == wanted) co_return;
  const Routes have = *known;
  known.reset();  // to be asked again should anything go wrong below
  for (const std::string& command : MapCommands(have, wanted, path)) {
    const Result<std::string> done = co_await AskWorker(command);
    if (!done) co_return round.Failed(done.error(), kRetry);
    if (!IsAccepted(command, *done)) {
      round.Failed(fmt::format("HAProxy refuses '{}': {}", command, done->substr(0, 200)), kRetry);
      co_return;
    }
  }
  known = wanted;
  if (const Result<void> written = ReplaceFile(path, RenderRoutes(wanted)); !written) {
    round.Failed(written.error(), kRetry);
  }
}

awaitable<void> HaproxyDoor::Impl::End(std::function<void()> done) {
  const auto self = shared_from_this();
  co_await StopHaproxy(config);
  if (done) done();
}

}  // namespace hs
