#include "runtime/door/names_proxy.h"

#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <optional>
#include <utility>

#include "core/helper/life.h"
#include "runtime/door/control.h"
#include "runtime/door/ending.h"
#include "runtime/door/files.h"
#include "runtime/door/rendered.h"
#include "runtime/door/server_counts.h"
#include "runtime/door/starting.h"
#include "runtime/door/waiting.h"
#include "runtime/os/clock.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

namespace asio = boost::asio;
using asio::awaitable;
using Wall = std::chrono::steady_clock;

constexpr Duration kNamesAsk = 2s;
constexpr Duration kNamesSilence = 10s;  // a start or a reload takes less; it is stuck
constexpr Duration kNamesPoll = 10ms;
constexpr Duration kNamesRetry = 1s;
constexpr Duration kNamesLook = 5s;        // whether it still runs
constexpr Duration kNamesLookAtAll = 60s;  // all its servers, when nothing has changed
constexpr Duration kNamesIdleLook = 250ms;

}  // namespace

struct NamesProxy::Impl : std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& the_io, NamesConfig the_config, OnStatus status, OnServed served_table)
      : io(the_io),
        config(std::move(the_config)),
        on_status(std::move(status)),
        on_served(std::move(served_table)),
        wake(the_io) {
    config.haproxy.connections_max = ConnectionsWithinLimit(config.haproxy.connections_max);
  }

  // Each of these answers when to look again; the error is what people have to know.
  using Next = Result<Duration>;
  awaitable<void> Run();
  awaitable<bool> IsSettled();
  awaitable<Duration> WholeRound();
  awaitable<Next> Converge(const NamesTable& table);
  awaitable<Next> Start(const NamesTable& table);
  // Published ports that some other program has; `problems` names them.
  std::set<Endpoint> TakenPorts(const NamesTable& table, bool running);
  awaitable<Result<void>> Reload(const NamesTable& table, const std::string& wanted, std::uint32_t reloads);
  awaitable<Next> AdjustServers(const NamesTable& table);
  awaitable<Result<void>> AdjustMap(std::string path, Routes wanted);
  awaitable<Result<std::string>> AskWorker(const std::string& command) {
    return AskHaproxy(MasterSocketPath(config.haproxy), "@1 " + command, kNamesAsk);
  }
  awaitable<void> Watch(pid_t master);
  Result<void> WriteFiles(const NamesTable& table, const std::string& rendered);
  bool Knows(const std::string& server) const;
  awaitable<bool> IsBusy(std::string server);

  asio::io_context& io;
  NamesConfig config;
  OnStatus on_status;
  OnServed on_served;
  asio::steady_timer wake;
  WakeGate gate{io};
  NamesTable want;
  std::map<std::string, std::uint16_t> http_ports;
  std::uint64_t generation = 0;
  std::uint64_t served = 0;  // the newest generation that HAProxy had all of
  bool started = false;
  bool closed = false;
  std::string problems;        // that stand in nobody else's way: ports that are taken
  std::string loaded;          // the configuration that HAProxy runs; empty: not known to run
  std::string reported = "?";  // the last word to on_status
  std::optional<Wall::time_point> silent_since;
  HelperLife worker_life{{}, kNamesSilence};
  pid_t watched = 0;
  pid_t worker = 0;                  // of the last round
  bool deletes = false;              // a server waits for the end of its last connection
  bool awaits_address = false;       // a port is published on an address that this box may get
  Wall::time_point settled_until{};  // up to then an answer of that worker is enough, while the table stays
};

NamesProxy::NamesProxy(asio::io_context& io, NamesConfig config, OnStatus on_status, OnServed on_served)
    : impl_(std::make_shared<Impl>(io, std::move(config), std::move(on_status), std::move(on_served))) {}

NamesProxy::~NamesProxy() {
  impl_->closed = true;
  impl_->on_status = nullptr;
  impl_->on_served = nullptr;
  impl_->gate.Close();
  impl_->wake.cancel();
}

Result<NamesConfig> NamesProxy::Prepare() {
  NamesConfig& config = impl_->config;
  if (const Result<void> made = MakeWorkersFolder(config.haproxy); !made)
    return std::unexpected(made.error());
  const Result<DoorPorts> ports = ChoosePorts(config.haproxy);
  if (!ports) return std::unexpected(ports.error());
  config.inbound_port = ports->http;
  config.outbound_port = ports->tcp;
  return config;
}

const NamesTable& NamesProxy::table() const { return impl_->want; }

WakeGate& NamesProxy::gate() { return impl_->gate; }

void NamesProxy::SetBusy(std::set<std::string> services) {
  if (services == impl_->want.busy) return;
  impl_->want.busy = std::move(services);
  ++impl_->generation;
  impl_->wake.cancel();
}

void NamesProxy::SetHttpPorts(std::map<std::string, std::uint16_t> ports) {
  impl_->http_ports = std::move(ports);
}

void NamesProxy::Apply(NamesTable table) {
  table.http_ports = impl_->http_ports;
  table.busy = impl_->want.busy;
  if (impl_->started && table == impl_->want) return;
  impl_->gate.Expect(GateTableOf(table));
  impl_->want = std::move(table);
  ++impl_->generation;
  if (impl_->started) {
    impl_->wake.cancel();
    return;
  }
  impl_->started = true;
  asio::co_spawn(
      impl_->io, [impl = impl_] { return impl->Run(); }, asio::detached);
}

void NamesProxy::WhenIdle(std::string server, std::function<void()> done) {
  if (!impl_->started || impl_->loaded.empty()) return done();
  asio::co_spawn(
      impl_->io,
      [impl = impl_, name = std::move(server), call = std::move(done)]() -> awaitable<void> {
        asio::steady_timer pause(impl->io);
        while (!impl->closed && impl->Knows(name) && co_await impl->IsBusy(name)) {
          pause.expires_after(kNamesIdleLook);
          boost::system::error_code error;
          co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, error));
        }
        if (!impl->closed) call();
      },
      asio::detached);
}

void NamesProxy::Shutdown(std::function<void()> done) {
  impl_->closed = true;
  impl_->wake.cancel();
  asio::co_spawn(
      impl_->io,
      [impl = impl_, call = std::move(done)]() -> awaitable<void> {
        co_await StopHaproxy(impl->config.haproxy);
        call();
      },
      asio::detached);
}

awaitable<void> NamesProxy::Impl::Run() {
  const auto self = shared_from_this();
  while (!closed) {
    const std::uint64_t seen = generation;
    Duration pause = kNamesLook;
    const bool settled = co_await IsSettled();
    if (!settled && !closed && seen == generation) pause = co_await WholeRound();
    if (seen != generation || closed) continue;
    wake.expires_after(pause);
    boost::system::error_code cancelled;
    co_await wake.async_wait(asio::redirect_error(asio::use_awaitable, cancelled));
  }
}

// A whole round costs as much as there are boxes with replicas.
awaitable<bool> NamesProxy::Impl::IsSettled() {
  if (served != generation || Wall::now() >= settled_until || watched == 0) co_return false;
  const Result<pid_t> answered = co_await AskWhichWorker(config.haproxy, kNamesAsk);
  co_return answered.value_or(0) == worker;
}

// The answer: when to look again.
awaitable<Duration> NamesProxy::Impl::WholeRound() {
  const std::uint64_t seen = generation;
  const NamesTable table = want;
  const Result<void> holds = gate.Open(config.haproxy);
  const Next next = co_await Converge(table);
  if (closed) co_return kNamesLook;
  const std::string error = !next ? next.error().message : holds ? problems : holds.error().message;
  const bool whole = next && *next == kNamesLook;
  settled_until = whole && error.empty() && !deletes && !awaits_address ? Wall::now() + kNamesLookAtAll
                                                                        : Wall::time_point{};
  if (on_status && !silent_since && error != reported) on_status(reported = error);
  if (whole && std::exchange(served, seen) != seen && on_served) on_served(table);
  co_return next.value_or(kNamesRetry);
}

awaitable<NamesProxy::Impl::Next> NamesProxy::Impl::Converge(const NamesTable& table) {
  const std::optional<HaproxyProcesses> processes = co_await AskProcesses(config.haproxy, kNamesAsk);
  if (!processes) {
    const bool runs = RunningMaster(config.haproxy) != 0;
    if (!runs && table.services.empty()) co_return kNamesLook;
    // Starting, reloading, or stuck. Never a second one beside it: the kernel would let both have the ports.
    const auto now = Wall::now();
    if (runs && !silent_since) silent_since = now;
    if (runs && now - *silent_since < kNamesSilence) co_return kNamesPoll;
    silent_since.reset();
    co_await KillHaproxy(config.haproxy);
    if (closed) co_return kNamesLook;
    co_return co_await Start(table);
  }
  silent_since.reset();
  if (std::exchange(worker, processes->worker) != processes->worker) worker_life.Reset();
  if (std::exchange(watched, processes->master) != processes->master)
    asio::co_spawn(io, Watch(watched), asio::detached);
  if (loaded.empty()) loaded = ReadFile(ConfigPath(config.haproxy)).value_or("");  // of an earlier agent
  const std::string wanted = RenderNames(table, config, LinesIn(loaded), TakenPorts(table, true));
  if (ShapeOf(wanted) != ShapeOf(loaded)) {
    if (const auto done = co_await Reload(table, wanted, processes->reloads); !done)
      co_return std::unexpected(done.error());
  }
  // A line is looked up last: by then it has its servers.
  const Next next = co_await AdjustServers(table);
  if (next) gate.Reached(GateTableOf(table));
  Result<void> mapped = co_await AdjustMap(RemovedPath(config.haproxy), RefusedOf(table));
  if (mapped) mapped = co_await AdjustMap(ServicesPath(config), ServicesOf(table));
  if (mapped && !table.gateway.IsUnspecified()) mapped = co_await AdjustMap(NearPath(config), NearOf(table));
  if (mapped && !table.gateway.IsUnspecified())
    mapped = co_await AdjustMap(LinesPath(config), LinesOf(table));
  if (!mapped) co_return std::unexpected(mapped.error());
  const bool renews = co_await CanRenewHaproxy(config.haproxy, processes->master);
  if (renews) {
    const auto renewed = co_await Reload(table, wanted, processes->reloads);
    if (renewed) co_return kNamesPoll;
    problems += (problems.empty() ? "" : "; ") + renewed.error().message;
  }
  co_return next;
}

std::set<Endpoint> NamesProxy::Impl::TakenPorts(const NamesTable& table, bool running) {
  const std::set<Endpoint> ours = running ? BindsOf(loaded) : std::set<Endpoint>{};
  std::set<Endpoint> taken;
  std::set<Endpoint> seen;
  problems.clear();
  awaits_address = false;
  for (const DoorBind& bind : NamedBinds(table, config)) {
    if (const auto other = OtherFamily(bind.endpoint);
        other && !ours.contains(*other) && !WhyNotBindable(*other).empty())
      taken.insert(*other);
    if (ours.contains(bind.endpoint) || !seen.insert(bind.endpoint).second) continue;
    // A door on every address leaves room for a service on one of them, which gets what is sent there.
    const Endpoint& door = config.haproxy.door;
    const bool beside_door = bind.endpoint.port == door.port && bind.endpoint.ip != door.ip;
    std::string reason = WhyNotBindable(bind.endpoint, beside_door);
    if (reason.empty()) continue;
    taken.insert(bind.endpoint);
    if (reason == std::strerror(EADDRNOTAVAIL)) {  // another box has that address
      awaits_address = true;
      continue;
    }
    if (const std::string holder = HolderOf(bind.endpoint).ToString(); !holder.empty())
      reason = holder + " is using the port";
    problems += fmt::format("{}{} cannot listen on {}: {}", problems.empty() ? "" : "; ", bind.owner,
                            bind.endpoint.ToString(), reason);
  }
  return taken;
}

// A dead master is noticed at once, not at the next look.
awaitable<void> NamesProxy::Impl::Watch(pid_t master) {
  const auto self = shared_from_this();
  RaiseCpuShare(master);
  const int fd = OpenPidfd(master);
  if (fd < 0) co_return;
  asio::posix::stream_descriptor ended(io, fd);
  boost::system::error_code error;
  co_await ended.async_wait(asio::posix::stream_descriptor::wait_read,
                            asio::redirect_error(asio::use_awaitable, error));
  if (watched == master) watched = 0;
  wake.cancel();
}

Result<void> NamesProxy::Impl::WriteFiles(const NamesTable& table, const std::string& rendered) {
  Result<void> written = ReplaceFile(RemovedPath(config.haproxy), RenderRoutes(RefusedOf(table)));
  if (written) written = ReplaceFile(ServicesPath(config), RenderRoutes(ServicesOf(table)));
  if (written) written = ReplaceFile(NearPath(config), RenderRoutes(NearOf(table)));
  if (written) written = ReplaceFile(LinesPath(config), RenderRoutes(LinesOf(table)));
  if (written) written = ReplaceFile(ConfigPath(config.haproxy), rendered);
  return written;
}

awaitable<NamesProxy::Impl::Next> NamesProxy::Impl::Start(const NamesTable& table) {
  const std::string wanted = RenderNames(table, config, 0, TakenPorts(table, false));
  Result<void> done = WriteFiles(table, wanted);
  if (done) done = co_await StartHaproxy(config.haproxy, std::string());
  if (!done) co_return std::unexpected(done.error());
  loaded = wanted;
  co_return kNamesPoll;
}

awaitable<Result<void>> NamesProxy::Impl::Reload(const NamesTable& table, const std::string& wanted,
                                                 std::uint32_t reloads) {
  const std::string before = ReadFile(ConfigPath(config.haproxy)).value_or("");
  Result<void> done = WriteFiles(table, wanted);
  if (done) done = co_await CheckHaproxyConfig(config.haproxy.binary, ConfigPath(config.haproxy));
  if (done) done = co_await ReloadHaproxy(config.haproxy, reloads);
  if (done) {
    loaded = wanted;
  } else {
    (void)ReplaceFile(ConfigPath(config.haproxy), before);
  }
  co_return done;
}

awaitable<NamesProxy::Impl::Next> NamesProxy::Impl::AdjustServers(const NamesTable& table) {
  const Result<std::string> answer = co_await AskWorker("show servers state");
  Result<Backends> have = answer ? ParseServersState(*answer) : std::unexpected(answer.error());
  // The master ends with its worker, and is started afresh.
  if (worker_life.Step(MonotonicNow(), answer ? HelperState::kServing : HelperState::kSilent, false).stop)
    kill(worker, SIGKILL);
  if (!have) co_return std::unexpected(have.error());
  for (const std::string& name : BackendNamesOf(loaded)) (*have)[name];
  Backends wanted = NamedBackendsOf(table);
  for (const auto& [name, servers] : *have) wanted[name];  // a line that is free again
  const auto words = [this](const std::string&, const std::string& name, const ServerRun& server) {
    return NamedServerWords(name, server, config);
  };
  Duration next = kNamesLook;
  deletes = false;
  for (const std::string& command : RuntimeCommands(*have, wanted, words)) {
    const Result<std::string> done = co_await AskWorker(command);
    if (!done) co_return std::unexpected(done.error());
    if (IsAccepted(command, *done)) continue;
    // One that is left out goes when its last connection has ended, however long that takes.
    if (command.starts_with("del server")) {
      deletes = true;
      continue;
    }
    co_return Fail(Reaction::kRetryLater,
                   fmt::format("HAProxy refuses '{}': {}", command, done->substr(0, 200)));
  }
  co_return next;
}

bool NamesProxy::Impl::Knows(const std::string& server) const {
  return std::ranges::any_of(want.services, [&](const NamedService& service) {
    return std::ranges::find(service.local, server, &DoorServer::name) != service.local.end();
  });
}

awaitable<bool> NamesProxy::Impl::IsBusy(std::string server) {
  const Result<std::string> answer = co_await AskWorker("show stat -1 4 -1");  // servers only
  const auto counts = answer ? ParseCounts(*answer) : std::unexpected(answer.error());
  co_return !counts || std::ranges::any_of(*counts, [&](const ServerCount& count) {
    return count.server == server && count.inside + count.queued > 0;
  });
}

awaitable<Result<void>> NamesProxy::Impl::AdjustMap(std::string path, Routes wanted) {
  const Result<std::string> answer = co_await AskWorker("show map " + EscapeWord(path));
  if (!answer) co_return std::unexpected(answer.error());
  const Routes have = ParseMap(*answer);
  if (have == wanted) co_return Result<void>{};
  for (const std::string& command : MapCommands(have, wanted, path)) {
    const Result<std::string> done = co_await AskWorker(command);
    if (!done) co_return std::unexpected(done.error());
    if (!IsAccepted(command, *done))
      co_return Fail(Reaction::kRetryLater,
                     fmt::format("HAProxy refuses '{}': {}", command, done->substr(0, 200)));
  }
  co_return ReplaceFile(path, RenderRoutes(wanted));
}

}  // namespace hs
