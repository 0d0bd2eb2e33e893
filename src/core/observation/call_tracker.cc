#include "core/observation/call_tracker.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace hs {
namespace {

constexpr Duration kCallsForgotten = 1h;

bool IsEarlierPair(const CallLoad& a, const CallLoad& b) {
  return std::tie(a.from, a.to) < std::tie(b.from, b.to);
}

void AddCallTotals(CallTotals& sum, const CallTotals& part) {
  sum.sent_bytes += part.sent_bytes;
  sum.received_bytes += part.received_bytes;
  sum.other_box_bytes += part.other_box_bytes;
  sum.other_zone_bytes += part.other_zone_bytes;
  sum.connections += part.connections;
  sum.open += part.open;
}

void KeepHeaviest(std::vector<CallLoad>& calls) {
  if (!calls.front().to.empty()) calls.insert(calls.begin(), CallLoad{});
  std::stable_sort(calls.begin() + 1, calls.end(),
                   [](const CallLoad& a, const CallLoad& b) { return a.bytes_s > b.bytes_s; });
  for (; calls.size() > kCallsOfSumMax; calls.pop_back()) AddRates(calls.front(), calls.back());
  std::ranges::sort(calls, IsEarlierPair);
}

}  // namespace

void AddRates(CallLoad& sum, const CallLoad& part) {
  sum.bytes_s += part.bytes_s;
  sum.other_box_bytes_s += part.other_box_bytes_s;
  sum.other_zone_bytes_s += part.other_zone_bytes_s;
  sum.connections_s += part.connections_s;
  sum.open += part.open;
}

void AddCalls(std::vector<CallLoad>& sum, const std::vector<CallLoad>& part) {
  const auto known = static_cast<std::ptrdiff_t>(sum.size());
  for (const CallLoad& call : part) {
    const auto at = std::lower_bound(sum.begin(), sum.begin() + known, call, IsEarlierPair);
    if (at != sum.begin() + known && !IsEarlierPair(call, *at)) {
      AddRates(*at, call);
    } else {
      sum.push_back(call);
    }
  }
  std::inplace_merge(sum.begin(), sum.begin() + known, sum.end(), IsEarlierPair);
  if (sum.size() > kCallsOfSumMax) KeepHeaviest(sum);
}

void CallTracker::Take(Time now, Duration span, const CallTotalsByPair& news) {
  for (auto& [pair, totals] : totals_) totals.open = 0;
  Round round{span, {}};
  for (const auto& [pair, counted] : news) {
    if (counted == CallTotals{}) continue;
    const CallPair key = totals_.contains(pair) || totals_.size() + 1 < kCallsOfBoxMax ? pair : CallPair{};
    AddCallTotals(totals_[key], counted);
    AddCallTotals(round.news[key], counted);
    used_at_[key] = now;
  }
  std::erase_if(used_at_, [&](const auto& entry) { return now - entry.second > kCallsForgotten; });
  std::erase_if(totals_, [this](const auto& entry) { return !used_at_.contains(entry.first); });
  rounds_.push_back(std::move(round));
  for (covered_ += span; covered_ - rounds_.front().span >= kCallWindow; rounds_.pop_front())
    covered_ -= rounds_.front().span;
  MakeRates();
}

void CallTracker::MakeRates() {
  rates_.clear();
  if (covered_ <= Duration::zero()) return;
  CallTotalsByPair sums;
  for (const Round& round : rounds_) {
    for (const auto& [pair, counted] : round.news) AddCallTotals(sums[pair], counted);
  }
  const auto rate = [this](std::uint64_t count) {
    return static_cast<float>(static_cast<double>(count) / ToSeconds(covered_));
  };
  for (const auto& [pair, sum] : sums) {
    const auto totals = totals_.find(pair);
    rates_.push_back({pair.first, pair.second, rate(sum.sent_bytes + sum.received_bytes),
                      rate(sum.other_box_bytes), rate(sum.other_zone_bytes), rate(sum.connections),
                      totals == totals_.end() ? 0 : static_cast<float>(totals->second.open)});
  }
}

}  // namespace hs
