// Changes the servers and maps of a running HAProxy, without a reload.
#include <fmt/format.h>
#include <signal.h>

#include <algorithm>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "base/text.h"
#include "runtime/door/commands.h"
#include "runtime/door/control.h"
#include "runtime/door/door_impl.h"
#include "runtime/door/files.h"
#include "runtime/door/forwarding.h"
#include "runtime/door/rendered.h"
#include "runtime/door/sessions.h"
#include "runtime/door/versions.h"
#include "runtime/door/waiting.h"
#include "runtime/os/files.h"

namespace hs {

using asio::awaitable;
using asio::use_awaitable;

namespace {

// The address of `server` (BACKEND/SERVER), which is among `backends`. Empty unless the door sends HTTP to another box there.
Endpoint AddressToReset(const Backends& backends, std::string_view server) {
  const std::string backend(TakeUpTo(server, '/'));
  return backend.starts_with("b_") ? backends.at(backend).at(std::string(server)).address : Endpoint{};
}

}  // namespace

void HaproxyDoor::Withdraw(ReplicaId replica, std::function<void()> done) {
  const std::string server = DrainingVersionServer(impl_->want, replica);
  if (server.empty() || impl_->closed) return done();
  asio::co_spawn(
      impl_->io,
      AskHaproxy(MasterSocketPath(impl_->config), fmt::format("@1 set server {} state maint", server), 200ms),
      [impl = impl_, call = std::move(done)](const std::exception_ptr&, const Result<std::string>&) {
        if (impl->on_status) call();  // Otherwise the owner is gone.
      });
}

awaitable<Result<std::string>> HaproxyDoor::Impl::AskWorker(const std::string& command) {
  co_return co_await AskHaproxy(MasterSocketPath(config), "@1 " + command, kAskTimeout);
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

}  // namespace hs
