#include "runtime/door/ramps.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "runtime/door/commands.h"
#include "runtime/door/stats.h"

namespace hs {
namespace {

constexpr Duration kRampLasts = 5s;  // after the rate has fallen
// With a limit of 0, HAProxy would never serve the requests that wait.
constexpr std::uint32_t kRampLifted = 1'000'000;

}  // namespace

std::string DoorRamps::RatesQuestion() {
  return fmt::format("@1 show table {} data.http_req_rate ge {}", kBudgetTable, kRampFromRate);
}

std::vector<std::string> DoorRamps::ServerQuestions(Time now, std::string_view rates) {
  constexpr std::string_view kUpperKey = " key=b_";
  for (std::size_t at = 0; (at = rates.find(kUpperKey)) != std::string_view::npos;) {
    rates.remove_prefix(at + kUpperKey.size());
    busy_until_["b_" + std::string(rates.substr(0, rates.find_first_of(" @")))] = now + kRampLasts;
  }
  is_busy_ = false;
  if (!knows_all_) return {"@1 show stat -1 4 -1"};
  // A backend is asked about for as long again, so that an order that lifts a limit can be repeated.
  std::erase_if(busy_until_, [&](const auto& backend) { return now >= backend.second + kRampLasts; });
  std::erase_if(ramps_, [&](const auto& ramp) {
    return !busy_until_.contains(ramp.first.substr(0, ramp.first.find('/')));
  });
  std::vector<std::string> questions;
  questions.reserve(busy_until_.size());
  for (const auto& [backend, until] : busy_until_)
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
      return column < fields.size() ? ParseInteger<std::uint32_t>(fields[column]).value_or(0) : 0;
    };
    const auto named = [&](std::string_view name) {
      const auto found = std::ranges::find(names, name);
      return found == names.end() ? 0 : count(static_cast<std::size_t>(found - names.begin()));
    };
    const std::uint32_t finished = named("ssl_sess") + named("ssl_reused_sess");
    const std::uint32_t unfinished = std::max(named("connect"), finished) - finished;
    const std::string server = fmt::format("{}/{}", fields[0], fields[1]);
    const auto busy = busy_until_.find(fields[0]);
    const bool is_busy = busy != busy_until_.end() && now < busy->second;
    is_busy_ = is_busy_ || is_busy || count(2) > 0;
    const std::uint32_t limit = is_busy ? ramps_[server].Step(now, count(4), unfinished) : kRampLifted;
    if (limit != (count(6) == 0 ? kRampLifted : count(6)))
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
