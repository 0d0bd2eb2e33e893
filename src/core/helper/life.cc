#include "core/helper/life.h"

#include <algorithm>
#include <utility>

#include "base/backoff.h"

namespace hs {

HelperStep HelperLife::Step(Time now, HelperState seen, bool child_runs) {
  constexpr Duration kLasted = 1s;
  if (seen == HelperState::kAbsent && child_runs && !served_) seen = HelperState::kRunning;
  served_ = served_ || seen == HelperState::kServing;
  silent_since_ = seen == HelperState::kSilent ? std::min(silent_since_, now) : kNever;
  const bool stop = seen == HelperState::kUnfit || silent_since_ <= now - patience_;
  const bool ran = std::exchange(runs_, seen != HelperState::kAbsent && !stop);
  if (runs_) return {};
  if (ran && served_ && now - started_at_ >= kLasted) {
    starts_ = 0;
    next_start_ = {};
  }
  if (ran) next_start_ = std::max(next_start_, now + pause_);
  silent_since_ = kNever;
  return {.ended = ran && !stop, .stop = stop, .start = now >= next_start_};
}

void HelperLife::Started(Time now, bool runs) {
  runs_ = runs;
  served_ = false;
  started_at_ = now;
  next_start_ = now + BackoffDelay(250ms, 10s, starts_++);
}

}  // namespace hs
