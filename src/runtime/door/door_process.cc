// Starts, reloads, watches and ends the door's HAProxy.
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "runtime/door/commands.h"
#include "runtime/door/control.h"
#include "runtime/door/door_impl.h"
#include "runtime/door/ending.h"
#include "runtime/door/files.h"
#include "runtime/door/rendered.h"
#include "runtime/door/starting.h"
#include "runtime/os/files.h"
#include "runtime/os/spawn.h"
#include "runtime/process/proc_tree.h"

namespace hs {

using asio::awaitable;
using asio::use_awaitable;
using boost::system::error_code;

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

awaitable<void> HaproxyDoor::Impl::End(std::function<void()> done) {
  const auto self = shared_from_this();
  co_await StopHaproxy(config);
  if (done) done();
}

}  // namespace hs
