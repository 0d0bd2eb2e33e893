#include "runtime/door/limits.h"

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "base/backoff.h"
#include "runtime/door/control.h"
#include "runtime/door/limiter.h"

namespace hs {

namespace asio = boost::asio;
using asio::awaitable;
using asio::use_awaitable;
using WallTimer = std::chrono::steady_clock;

namespace {

constexpr Duration kBusyPause = 100ms;
constexpr Duration kIdlePauseMax = 5s;
constexpr Duration kLimitsTimeout = 1s;
constexpr Duration kKindsExchangePause = 2s;
constexpr int kQuickLooks = 10;
constexpr std::size_t kCommandsAtOnce = 100;  // a line is at most as long as HAProxy's buffer, 16 KB

// False: some commands may have been lost.
awaitable<bool> Tell(const std::string& socket, const std::vector<std::string>& commands) {
  std::string line;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    line += (line.empty() ? "@1 " : ";@1 ") + commands[i];
    if ((i + 1) % kCommandsAtOnce != 0 && i + 1 != commands.size()) continue;
    const Result<std::string> answer = co_await AskHaproxy(socket, std::exchange(line, {}), kLimitsTimeout);
    if (!answer) co_return false;
  }
  co_return true;
}

// All that HAProxy counts of these services; empty when it does not answer.
awaitable<std::string> Counts(const std::string& socket, const std::vector<std::string>& services) {
  std::string text;
  for (std::size_t i = 0; i < services.size(); i += kCommandsAtOnce) {
    const auto first = services.begin() + static_cast<std::ptrdiff_t>(i);
    const std::size_t size = std::min(kCommandsAtOnce, services.size() - i);
    std::string question = Limiter::Question({first, first + static_cast<std::ptrdiff_t>(size)});
    if (i + size == services.size()) question += ";" + Limiter::QuestionForTables();
    const Result<std::string> answer = co_await AskHaproxy(socket, question, kLimitsTimeout);
    if (!answer) co_return std::string();
    text += *answer;
  }
  co_return text;
}

void ExchangeKinds(Time now, bool of_all, Limiter& limiter, const LimitedServices& services) {
  // A write may change the door's table, and with it the names.
  for (const std::string& name : std::vector(services.names)) {
    if (services.closed || !services.read_kinds || (!of_all && limiter.Knows(name))) continue;
    if (auto text = limiter.ExchangeKinds(now, name, services.read_kinds(name)))
      services.write_kinds(name, *std::move(text));
  }
}

}  // namespace

std::vector<std::string> WithReplicasHere(const DoorTable& table) {
  const auto has_port = [](const DoorServer& server) { return server.address.port != 0; };
  std::vector<std::string> names;
  for (const DoorService& service : table.services) {
    if (std::ranges::any_of(service.local, has_port) && IsSafeName(service.name))
      names.push_back(service.name);
  }
  return names;
}

void LimitedServices::NoteChange(const DoorTable& before, const DoorTable& after) {
  for (const DoorService& service : after.services) {
    const DoorService* known = FindInDoor(before, service.name);
    if (known == nullptr || known->local == service.local || names.empty()) continue;
    for (const DoorServer& server : service.local) {
      if (std::ranges::count(known->local, server.name, &DoorServer::name) == 0) added.push_back(server.name);
    }
    quick_looks = kQuickLooks;
    Look();
  }
}

awaitable<void> LiftLimits(DoorConfig config, int worker, std::vector<std::string> services) {
  const std::string socket = MasterSocketPath(config), to = "@!" + std::to_string(worker) + " ";
  for (const std::string& service : services) {
    const std::string question = to + "show stat in_" + service + " 4 -1";
    const Result<std::string> answer = co_await AskHaproxy(socket, question, kLimitsTimeout);
    if (!answer) co_return;
    const auto counts = ParseCounts(*answer);
    if (!counts) continue;  // the service is new, or the worker had no requests and has ended
    for (const ServerCount& count : *counts) {
      const auto limit = count.inside + static_cast<std::uint32_t>(kPresumedMax);
      const std::string lift =
          to + "set maxconn server " + count.backend + "/" + count.server + " " + std::to_string(limit);
      (void)co_await AskHaproxy(socket, lift, kLimitsTimeout);
    }
  }
}

awaitable<void> KeepLimits(DoorConfig config, std::shared_ptr<LimitedServices> services) {
  const std::string socket = MasterSocketPath(config);
  Limiter limiter(config);
  Time exchanged_at{};
  Backoff idle(2 * kBusyPause, kIdlePauseMax);
  services->pause.emplace(co_await asio::this_coro::executor);
  while (!services->closed) {
    if (const std::vector<std::string> names = services->names; !names.empty()) {
      const std::string counts = co_await Counts(socket, names);
      const Time now{std::chrono::duration_cast<Duration>(WallTimer::now().time_since_epoch())};
      limiter.ExpectServers(now, std::exchange(services->added, {}));
      const bool exchanges = now - exchanged_at >= kKindsExchangePause;
      if (exchanges) exchanged_at = now;
      ExchangeKinds(now, exchanges, limiter, *services);
      // A service that has only just come, or is going, has no counts: HAProxy says so in words, to be asked
      // again.
      Result<std::vector<std::string>> commands = Fail(Reaction::kRetryLater, "HAProxy does not answer");
      if (!counts.empty() && !services->closed) commands = limiter.Step(now, counts, services->add_measures);
      if (commands && !services->closed) {
        const bool told = co_await Tell(socket, *commands);
        if (!told) limiter.ForgetWhatWasTold();
      }
      if (commands && !services->closed && services->on_samples) {
        if (auto samples = limiter.TakeSamples(now); !samples.empty())
          services->on_samples(std::move(samples));
      }
    }
    if (services->closed) break;
    const bool busy = limiter.busy() || services->quick_looks > 0;
    if (services->quick_looks > 0) --services->quick_looks;
    if (busy) idle.Reset();
    const Duration pause = busy ? kBusyPause : idle.Next();
    services->pause->expires_after(pause);
    services->rests = pause > kBusyPause;
    boost::system::error_code error;
    co_await services->pause->async_wait(asio::redirect_error(use_awaitable, error));
  }
}

}  // namespace hs
