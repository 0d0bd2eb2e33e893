#include "core/control/surge.h"

#include <utility>

namespace hs {
namespace {

constexpr double kSurgeResidenceMax = 0.15;     // seconds
constexpr double kSurgeLook = 0.08;             // seconds: a little less than the usual pause between looks
constexpr double kSurgeCount = 3 * kSurgeLook;  // before a replica is taken to be full
constexpr double kSurgeArrivals = 3;            // times the answers
// Time inside, as a multiple of the residence time. Below kSurgeLate, pages that became twice as slow are not refused.
constexpr double kSurgePrompt = 2, kSurgeLate = 3;

}  // namespace

Surge::Verdict Surge::Step(const SurgeTick& tick) {
  if (ended_ || tick.residence > kSurgeResidenceMax) return Verdict::kNone;
  if (!std::exchange(begun_, true)) {
    queued_ = tick.queued;
    return Verdict::kHold;
  }
  completed_ += tick.completed;
  seconds_ += tick.seconds;
  const Verdict verdict = Judge(tick);
  ended_ = verdict == Verdict::kNone || verdict == Verdict::kFull;
  if (verdict == Verdict::kDouble) {
    queued_ = tick.queued - tick.limit;  // so many go in now
    completed_ = seconds_ = 0;
  }
  return verdict;
}

Surge::Verdict Surge::Judge(const SurgeTick& tick) const {
  if (seconds_ < kSurgeLook) return Verdict::kHold;
  if (completed_ == 0 || (tick.completed == 0 && tick.seconds >= kSurgeLook)) return Verdict::kNone;
  const double inside = tick.limit * seconds_ / completed_;  // Little's law
  if (inside <= kSurgePrompt * tick.residence) return Verdict::kDouble;
  const double arrived = completed_ + tick.queued - queued_;
  if (arrived < kSurgeArrivals * completed_) return Verdict::kNone;
  if (seconds_ < kSurgeCount) return Verdict::kHold;
  return inside > kSurgeLate * tick.residence ? Verdict::kFull : Verdict::kDouble;
}

}  // namespace hs
