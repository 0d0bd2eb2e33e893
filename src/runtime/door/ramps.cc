#include "runtime/door/ramps.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "runtime/door/commands.h"
#include "runtime/door/stats.h"

namespace hs {
namespace {

constexpr std::uint32_t kRampFromOpen = kRampAtRest / 3;
constexpr Duration kRampLasts = 5s;  // after the rate has fallen
// With a limit of 0, HAProxy would never serve the requests that wait.
constexpr std::uint32_t kRampLifted = 1'000'000;

}  // namespace

std::string RampWords() { return fmt::format(" maxconn {} maxqueue 100000", kRampAtRest); }

std::string DoorRamps::RatesQuestion() {
  return fmt::format("@1 show table {0} data.http_req_rate ge {1};@1 show table {0} data.conn_cur ge {2}",
                     kBudgetTable, kRampFromRate, kRampFromOpen);
}

std::vector<std::string> DoorRamps::ServerQuestions(Time now, std::string_view rates) {
  constexpr std::string_view kUpperKey = " key=b_";
  for (int tables = 0; !rates.empty();) {
    std::string_view row = TakeUpTo(rates, '\n');
    tables += row.starts_with('#');
    if (!row.contains(kUpperKey)) continue;
    row.remove_prefix(row.find(kUpperKey) + kUpperKey.size());
    Watch& watch = watched_["b_" + std::string(row.substr(0, row.find_first_of(" @")))];
    watch.until = now + kRampLasts;
    if (tables == 1) watch.busy_until = watch.until;
  }
  is_busy_ = false;
  if (!knows_all_) return {"@1 show stat -1 4 -1"};
  // A backend is asked about for as long again, so that an order that resets a limit can be repeated.
  std::erase_if(watched_, [&](const auto& backend) { return now >= backend.second.until + kRampLasts; });
  std::erase_if(ramps_, [&](const auto& ramp) {
    return !watched_.contains(ramp.first.substr(0, ramp.first.find('/')));
  });
  std::vector<std::string> questions;
  questions.reserve(watched_.size());
  for (const auto& [backend, watch] : watched_)
    questions.push_back(fmt::format("@1 show stat {} 4 -1", backend));
  return questions;
}

// The first columns never change (management.txt, 9.1): pxname, svname, qcur, qmax, scur, smax, slim.
std::vector<std::string> DoorRamps::Orders(Time now, std::string_view servers) {
  knows_all_ = knows_all_ || servers.starts_with("# pxname");
  std::vector<std::string> orders;
  const std::vector<std::string_view> names = Split(TakeUpTo(servers, '\n'), ',');
  while (!servers.empty()) {
    const std::vector<std::string_view> fields = Split(TakeUpTo(servers, '\n'), ',');
    if (fields.size() < 7 || !fields[0].starts_with("b_") || fields[1] == kOwnServer) continue;
    const auto count = [&](std::size_t column) {
      return column < fields.size() ? ParseInteger<std::int64_t>(fields[column]).value_or(0) : 0;
    };
    const auto named = [&](std::string_view name) {
      const auto found = std::ranges::find(names, name);
      return found == names.end() ? 0 : count(static_cast<std::size_t>(found - names.begin()));
    };
    RampSample sample{.under_way = count(4), .queued = count(2), .begun = named("connect")};
    for (const char* end : {"ssl_sess", "ssl_reused_sess", "econ", "wretr", "wredis", "cli_abrt"})
      sample.ended += named(end);
    if (sample.under_way + sample.queued >= kRampFromOpen)
      watched_[std::string(fields[0])].until = now + kRampLasts;
    const auto found = watched_.find(fields[0]);
    const Watch watch = found == watched_.end() ? Watch{} : found->second;
    sample.is_busy = now < watch.busy_until;
    is_busy_ = is_busy_ || sample.is_busy || sample.queued > 0;
    const std::string server = fmt::format("{}/{}", fields[0], fields[1]);
    const std::uint32_t limit = now < watch.until ? ramps_[server].Step(now, sample) : kRampAtRest;
    // A released version's worker has no limits, and no queue for each server.
    if (count(6) != 0 && (limit != count(6) || sample.queued > 0))
      orders.push_back(fmt::format("@1 set maxconn server {} {}", server, limit));
  }
  return orders;
}

std::vector<std::string> DoorRamps::Retire(int worker) {
  std::vector<std::string> orders;
  for (const auto& [server, ramp] : std::exchange(ramps_, {}))
    orders.push_back(fmt::format("@!{} set maxconn server {} {}", worker, server, kRampLifted));
  return orders;
}

}  // namespace hs
