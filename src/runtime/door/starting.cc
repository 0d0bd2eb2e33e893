#include "runtime/door/starting.h"

#include <fmt/format.h>
#include <unistd.h>

#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>
#include <cstdlib>

#include "runtime/door/control.h"
#include "runtime/os/files.h"
#include "runtime/os/other_process.h"
#include "runtime/os/run_async.h"

namespace hs {
namespace {

namespace asio = boost::asio;
using asio::awaitable;

constexpr Duration kReloadAsk = 2s;
constexpr Duration kStartReloadTimeout = 10s;
constexpr Duration kReloadPoll = 10ms;
// The master starts itself afresh at a reload, and forgets who was asking: ask again soon.
constexpr Duration kReloadPollTimeout = 100ms;

}  // namespace

awaitable<std::optional<HaproxyProcesses>> AskProcesses(const DoorConfig& config, Duration timeout) {
  const Result<std::string> answer = co_await AskHaproxy(MasterSocketPath(config), "show proc", timeout);
  if (!answer) co_return std::nullopt;
  co_return ParseProcesses(*answer);
}

awaitable<Result<pid_t>> AskWhichWorker(const DoorConfig& config, Duration timeout) {
  constexpr std::string_view kPid = "\nPid: ";
  const Result<std::string> answer = co_await AskHaproxy(MasterSocketPath(config), "@1 show info", timeout);
  if (!answer) co_return std::unexpected(answer.error());
  const std::size_t at = answer->find(kPid);
  if (at == std::string::npos) co_return Fail(Reaction::kReconnect, "HAProxy has no worker");
  co_return static_cast<pid_t>(std::strtol(answer->c_str() + at + kPid.size(), nullptr, 10));
}

awaitable<Result<void>> StartHaproxy(const DoorConfig& config, std::string sockets_at) {
  const std::string binary = FindProgram(config.binary);
  if (binary.empty()) co_return Fail(Reaction::kRetryLater, kHaproxyMissing);
  std::vector<std::string> argv = {binary,
                                   "-W",
                                   "-D",
                                   "-S",
                                   MasterSocketPath(config) + ",mode,600,level,admin",
                                   "-p",
                                   PidPath(config),
                                   "-f",
                                   ConfigPath(config)};
  // A thread's own cache holds only six buffers of a door. Without a shared one, each request calls malloc for most of its parts.
  argv.emplace_back("-dMglobal");
  if (!sockets_at.empty()) {
    argv.emplace_back("-x");
    argv.push_back(std::move(sockets_at));
  }
  const Result<ProgramEnd> end = co_await RunAsync(argv, kHaproxyStart);
  if (!end) co_return std::unexpected(end.error());
  if (end->exit_code != 0)
    co_return Fail(Reaction::kRetryLater, "HAProxy does not start: " + WhyHaproxyFailed(*end));
  co_return Result<void>{};
}

awaitable<bool> CanRenewHaproxy(const DoorConfig& config, pid_t master) {
  if (!RunsReplacedCode(master)) co_return false;
  const Result<void> accepted = co_await CheckHaproxyConfig(config.binary, ConfigPath(config));
  co_return accepted.has_value();
}

void RaiseCpuShare(pid_t master) {
  if (getsid(master) == master) (void)WriteInPlace(fmt::format("/proc/{}/autogroup", master), "-10");
}

awaitable<Result<void>> ReloadHaproxy(const DoorConfig& config, std::uint32_t reloads_before) {
  (void)co_await AskHaproxy(MasterSocketPath(config), "reload", kReloadAsk);
  asio::steady_timer pause(co_await asio::this_coro::executor);
  const auto deadline = std::chrono::steady_clock::now() + kStartReloadTimeout;
  while (std::chrono::steady_clock::now() < deadline) {
    const std::optional<HaproxyProcesses> now = co_await AskProcesses(config, kReloadPollTimeout);
    if (now && now->reloads != reloads_before) {
      if (now->failed == 0) co_return Result<void>{};
      co_return Fail(Reaction::kRetryLater,
                     "HAProxy could not load the new configuration, and still uses the old one");
    }
    pause.expires_after(kReloadPoll);
    boost::system::error_code error;
    co_await pause.async_wait(asio::redirect_error(asio::use_awaitable, error));
  }
  co_return Fail(Reaction::kRetryLater, "HAProxy did not finish its reload in time");
}

}  // namespace hs
