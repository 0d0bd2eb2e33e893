#include "core/control/safety.h"

#include <cmath>

#include "base/check.h"
#include "core/model/workload.h"

namespace hs {
namespace {

Duration WholeSeconds(double seconds) { return std::chrono::seconds(std::llround(seconds)); }

SafetyRule CheapRule(double safety) {
  const double share = safety / kSafetyDefault;
  // What costs most on bursts stays small until the safety is near the default.
  const double late = share * share * share;
  SafetyRule rule;
  rule.spread *= share * share;
  rule.ahead = late;
  rule.owed = share;
  rule.step_down = WholeSeconds(1 + 9 * late);
  rule.step_share = 1 - (1 - rule.step_share) * late;
  rule.cheap = {.window = WholeSeconds(1 + 9 * late),
                .lasts_s = 30 / std::pow(safety, 1.5),
                .lasts_start_ups = 3 * (1 - late),
                .reserve_mean = std::min(1.0, 10 * share),
                .reserve_spread = 2.5 * std::pow(share, 1.5)};
  return rule;
}

SafetyRule SafeRule(double safety) {
  const double share = (safety - kSafetyDefault) / (kSafetyMax - kSafetyDefault);
  SafetyRule rule;
  rule.spread += 2.4 * share;
  rule.window_min = WholeSeconds(30 * std::pow(60, share));
  return rule;
}

}  // namespace

SafetyRule RuleOfSafety(std::uint32_t safety) {
  HS_CHECK(safety >= kSafetyMin && safety <= kSafetyMax);
  if (safety == kSafetyDefault) return {};
  return safety < kSafetyDefault ? CheapRule(safety) : SafeRule(safety);
}

}  // namespace hs
