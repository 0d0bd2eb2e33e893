#include "core/placement/traffic_pattern.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace hs {
namespace {

// Five times the noise of a minute's share, where each 5 s of a load are off by up to a half.
constexpr double kShareChange = 0.15;

}  // namespace

double TrafficPattern::ShareOf(const std::string& service) const {
  const auto found = bound_s.find(service);
  return found == bound_s.end() || bytes_s <= 0 ? 0 : found->second / bytes_s;
}

bool DifferClearly(const TrafficPattern& a, const TrafficPattern& b) {
  const auto [less, more] = std::minmax(a.bytes_s, b.bytes_s);
  if (more < kPullBytesMinS / 2) return false;
  const auto differs = [&](const auto& entry) {
    return std::abs(a.ShareOf(entry.first) - b.ShareOf(entry.first)) > kShareChange;
  };
  return more > 2 * less || std::ranges::any_of(a.bound_s, differs) ||
         std::ranges::any_of(b.bound_s, differs);
}

std::optional<TrafficPattern> PatternWatch::Step(const TrafficPattern& minute, int minutes) {
  TrafficPattern mean = std::exchange(last_, minute);
  differing_ = DifferClearly(minute, judged_) ? differing_ + 1 : 0;
  if (differing_ < minutes || DifferClearly(minute, mean)) return std::nullopt;
  mean.bytes_s = (mean.bytes_s + minute.bytes_s) / 2;
  for (const auto& [service, bytes_s] : minute.bound_s) mean.bound_s[service] += bytes_s;
  for (auto& [service, bytes_s] : mean.bound_s) bytes_s /= 2;
  differing_ = 0;
  judged_ = mean;
  return mean;
}

}  // namespace hs
