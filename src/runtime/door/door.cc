#include "runtime/door/door.h"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "core/control/request_kinds.h"
#include "core/door/door_errors.h"
#include "core/door/door_table.h"
#include "runtime/door/commands.h"
#include "runtime/door/control.h"
#include "runtime/door/door_impl.h"
#include "runtime/door/ending.h"
#include "runtime/door/files.h"
#include "runtime/door/rendered.h"
#include "runtime/door/starting.h"
#include "runtime/door/waiting.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"

namespace hs {

using asio::awaitable;
using asio::use_awaitable;
using boost::system::error_code;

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

void HaproxyDoor::AddMeasuresBy(std::function<void(const std::string&, KindsTick&)> add) {
  // The limiter calls it only until the door is closed.
  impl_->limited->add_measures = [&table = impl_->want, add_more = std::move(add)](const std::string& name,
                                                                                   KindsTick& tick) {
    const DoorService* service = FindInDoor(table, name);
    if (service != nullptr && service->set.empty()) {
      const auto elsewhere = static_cast<double>(std::ranges::count_if(service->servers, &DoorServer::tls));
      tick.boxes = std::min(kBoxesCounted, 1 + elsewhere);
    }
    add_more(name, tick);
  };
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

}  // namespace hs
