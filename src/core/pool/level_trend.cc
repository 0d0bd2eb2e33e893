#include "core/pool/level_trend.h"

#include <algorithm>

namespace hs {
namespace {

constexpr Duration kTrendMemory = 30min;
constexpr Duration kTrendSpanMin = 30s;  // the scaler may take several seconds to follow one step

}  // namespace

void LevelTrend::Note(Time now, std::uint32_t level, ReasonCode reason) {
  // A verdict leaves the replicas that help. A later rise is a retry.
  const bool is_verdict = reason == ReasonCode::kScalingFutile && (reason != reason_ || level < latest_);
  latest_ = level;
  reason_ = reason;
  if (reason != ReasonCode::kNone && !is_verdict && !changes_.empty())
    level = std::min(level, changes_.back().second);
  if (changes_.empty() || changes_.back().second != level) changes_.emplace_back(now, level);
  while (changes_.size() > 1 && changes_[1].first < now - kTrendMemory) changes_.pop_front();
}

std::uint32_t LevelTrend::HighestBetween(Time from, Time to) const {
  std::uint32_t highest = changes_.front().second;
  for (const auto& [at, level] : changes_) {
    if (at <= to) highest = at <= from ? level : std::max(highest, level);
  }
  return highest;
}

std::uint32_t LevelTrend::Ahead(Time now, Duration lead) const {
  const Duration span = std::max(lead, kTrendSpanMin);
  // Each is the highest of a long time, so that the return from a dip is no rise.
  const auto before = [&](int spans) { return HighestBetween(now - kTrendMemory, now - spans * span); };
  const std::uint32_t level = changes_.back().second, middle = before(1), first = before(2);
  if (reason_ != ReasonCode::kNone || level <= middle || middle <= first) return level;
  return level + static_cast<std::uint32_t>(std::min(level - middle, middle - first) * lead / span);
}

}  // namespace hs
