#include "runtime/door/drains.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/this_coro.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <set>
#include <sstream>

#include "runtime/door/control.h"
#include "runtime/door/processes.h"
#include "runtime/os/clock.h"

namespace hs {

namespace asio = boost::asio;
using asio::awaitable;
using asio::use_awaitable;

namespace {

constexpr Duration kDrainLook = 250ms;
constexpr Duration kCountsTimeout = 1s;

// What all processes of HAProxy have on the watched; none when one of them does not tell.
awaitable<std::optional<std::vector<ServerCount>>> AskCounts(std::string socket, const DrainWatch& watch) {
  const Result<std::string> answer =
      co_await AskHaproxy(socket, "show proc;" + watch.Question("@1"), kCountsTimeout);
  if (!answer) co_return std::nullopt;
  const std::size_t counts_at = std::min(answer->find("# pxname,"), answer->size());
  const auto processes = ParseProcesses(answer->substr(0, counts_at));
  if (!processes) co_return std::nullopt;
  std::string text = answer->substr(counts_at);
  for (const pid_t old : processes->old_workers) {
    const Result<std::string> more =
        co_await AskHaproxy(socket, watch.Question(fmt::format("@!{}", old)), kCountsTimeout);
    if (!more || more->empty()) co_return std::nullopt;
    std::istringstream lines(*more);
    for (std::string line; std::getline(lines, line);) {
      if (line != "No such proxy.") text += line + '\n';  // older than the service: it has nothing of it
    }
  }
  auto counts = ParseCounts(text);
  if (!counts) co_return std::nullopt;
  co_return std::move(*counts);
}

}  // namespace

void DrainWatch::Take(const DoorTable& table) {
  std::map<Replica, Quiet> watched;
  std::set<std::string> tcp_before = std::exchange(tcp_, {});
  for (const DoorService& service : table.services) {
    if (!IsSafeName(service.name)) continue;
    const bool tcp = std::ranges::any_of(service.ports, [](const PublishedPort& port) { return !port.http; });
    const bool ended = !tcp && tcp_before.contains(service.name);
    if (tcp) tcp_.insert(service.name);
    const bool alone = std::ranges::none_of(
        service.servers, [](const DoorServer& server) { return server.state == ServerState::kReady; });
    for (const DoorServer& server : service.local) {
      if (server.state != ServerState::kDrain || server.ejected) continue;
      if (ended) {
        tcp_.insert(service.name);
        continue;
      }
      const Replica replica{service.name, server.name};
      const auto known = watched_.find(replica);
      Quiet& quiet = watched[replica];
      if (known != watched_.end()) quiet = known->second;
      quiet.tcp = quiet.tcp || tcp;
      quiet.alone = alone;
      quiet.has_old_files =
          !alone && !service.versions.empty() && service.versions.front().replica == server.name;
    }
  }
  watched_ = std::move(watched);
}

std::string DrainWatch::Question(const std::string& process) const {
  std::string question;
  const auto ask = [&](const char* prefix, const std::string& service) {
    question +=
        fmt::format("{}{} show stat {}{} 6 -1", question.empty() ? "" : ";", process, prefix, service);
  };
  std::set<std::string> asked;
  for (const auto& [replica, quiet] : watched_) {
    if (!asked.insert(replica.first).second) continue;
    ask("in_", replica.first);
    if (quiet.tcp) ask("int_", replica.first);
  }
  return question;
}

DrainWatch::News DrainWatch::Step(Time now, const std::vector<ServerCount>& counts) {
  News news;
  for (auto& [replica, quiet] : watched_) {
    const auto& [service, server] = replica;
    std::size_t told = 0;
    bool busy = false;
    bool requests = false;
    Duration needed = kDrainQuiet;
    for (const ServerCount& count : counts) {
      if (count.backend != "in_" + service && count.backend != "int_" + service) continue;
      // One that HAProxy was never told of has nothing from it.
      if (count.server == "BACKEND") ++told;
      if (count.server == server && count.answered > 0 && quiet.has_old_files) needed = kDrainQuietAfterPages;
      if (count.server != server || count.inside + count.queued == 0) continue;
      busy = true;
      requests = requests || count.backend == "in_" + service;
    }
    if (requests && !quiet.alone && !std::exchange(quiet.told_busy, true)) news.busy.push_back(replica);
    if (busy || told < (quiet.tcp ? 2u : 1u)) {
      quiet.since = kNever;
    } else if (quiet.since == kNever) {
      quiet.since = now;
    } else if (now - quiet.since >= needed && !std::exchange(quiet.told, true)) {
      news.idle.push_back(replica);
    }
  }
  return news;
}

std::vector<ServerCount> DrainWatch::NothingInside() const {
  std::vector<ServerCount> counts;
  for (const auto& [replica, quiet] : watched_) {
    for (const char* prefix : {"in_", "int_"}) counts.push_back({prefix + replica.first, "BACKEND"});
  }
  return counts;
}

void DrainWatch::Missed() {
  for (auto& [replica, quiet] : watched_) quiet.since = kNever;
}

awaitable<void> WatchDrains(DoorConfig config, std::shared_ptr<Drains> drains) {
  const std::string socket = MasterSocketPath(config);
  asio::steady_timer timer(co_await asio::this_coro::executor);
  while (!drains->closed && !drains->watch.empty()) {
    std::optional<std::vector<ServerCount>> counts;
    if (drains->unused) {
      counts = drains->watch.NothingInside();
    } else {
      counts = co_await AskCounts(socket, drains->watch);
    }
    if (drains->closed) break;
    if (counts) {
      const Time now = MonotonicNow();
      const DrainWatch::News news = drains->watch.Step(now, *counts);
      for (const auto& [service, server] : news.busy) drains->on_busy(server);
      for (const auto& [service, server] : news.idle) drains->on_idle(server);
    } else {
      drains->watch.Missed();
    }
    timer.expires_after(kDrainLook);
    boost::system::error_code error;
    co_await timer.async_wait(asio::redirect_error(use_awaitable, error));
  }
  drains->looking = false;
}

}  // namespace hs
