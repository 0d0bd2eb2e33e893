#include "core/control/kind_probe.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

// Times are seconds.
constexpr double kBaselineMemory = 15, kLatestMemory = 2;
constexpr double kChanceRoots = 2;
constexpr double kEarlyShare = 0.25;  // of the time that a queue would take
constexpr double kEarlyLeast = 0.7;   // what is left of one early answer after 5 s
constexpr double kLockGaps = 4;  // A silence of more than so many mean gaps between answers may be a lock.
// A kind must have been held back for so long: with early answers while other work passes, with early answers alone, and
// with only late ones while other work passes.
constexpr double kHeldBoth = 2, kHeldEarly = 8, kHeldLate = 12;
// The number of answers varies by its root. A step of this many roots shows within about one answer's time.
constexpr double kStepRoots = 6;
constexpr double kRoom = 3, kSaturated = -2;  // logarithms of the odds: 20 to 1 for room, 7 to 1 against
constexpr double kProbeMost = 15;
constexpr double kPauseWhileOthersPass = 4, kPauseOtherwise = 20, kPauseGrowth = 3, kPauseMax = 600;

}  // namespace

void KindProbe::Span::Add(const ProbeTick& tick) {
  seconds += tick.seconds;
  inside_seconds += tick.inside * tick.seconds;
  answers += tick.answers;
}

void KindProbe::Span::Fade(double factor) {
  *this = {seconds * factor, inside_seconds * factor, answers * factor};
}

double KindProbe::Span::Took() const { return inside_seconds / std::max(1.0, answers); }

void KindProbe::Baseline::Fade(double factor) {
  Span::Fade(factor);
  early *= factor;
  silences *= std::sqrt(factor);
  others *= factor;
  timely *= factor;
}

// The end of a lock would look like the gain of a probe. So the baseline leaves out a long silence, and begins anew when the
// answers rise without a probe. Returns whether this look is left out.
bool KindProbe::SkipLock(const ProbeTick& tick) {
  latest_.Fade(std::exp(-tick.seconds / kLatestMemory));
  latest_.Add(tick);
  const double expected = before_.answers * latest_.seconds / std::max(before_.seconds, kLatestMemory);
  if (held_ > kLatestMemory && latest_.answers > expected + kChanceRoots * (1 + std::sqrt(expected))) {
    before_ = {};
    held_ = 0;
  }
  if (tick.answers > 0 && silence_ >= 1) ++before_.silences;
  silence_ = tick.answers > 0 ? 0 : silence_ + tick.seconds;
  return silence_ > kPromptSeconds ||
         (before_.answers >= kLockGaps && silence_ * before_.answers > kLockGaps * before_.seconds);
}

void KindProbe::Watch(const ProbeTick& tick) {
  // The first answers of other work are from before the crowd.
  if (held_ > 0.5 && tick.others.count > 0) {
    ++before_.others;
    if (tick.others.Stretch() <= kTimely) ++before_.timely;
  }
  before_.Fade(std::exp(-tick.seconds / kBaselineMemory));
  before_.Add(tick);
  if (tick.took_each > 0 && tick.took_each * before_.answers < kEarlyShare * before_.seconds) ++before_.early;
  held_ += tick.seconds;
  pause_left_ -= tick.seconds;
}

bool KindProbe::LetsOthersPass() const { return before_.timely >= std::max(1.5, before_.others * 2 / 3); }

bool KindProbe::IsDue(const ProbeTick& tick) const {
  const bool holds_up_others = before_.others > 0.5 && before_.timely < before_.others / 3;
  // The limit's own probes find the room for quicker answers.
  const bool is_slow = before_.Took() > std::max(kProbedSeconds, kTimely * tick.normal);
  if (pause_left_ > 0 || !is_slow || holds_up_others || tick.is_work) return false;
  if (before_.early >= kEarlyLeast) return held_ >= (LetsOthersPass() ? kHeldBoth : kHeldEarly);
  // The kind may wait for something that other work does not need, such as a database.
  const bool is_always_late =
      before_.Took() > kTimely * kPromptSeconds && before_.silences >= 2 && silence_ < 1;
  return LetsOthersPass() && is_always_late && held_ >= kHeldLate;
}

// Returns the logarithm of the likelihood ratio. Saturated replicas divide their answers between the two spans by the seconds
// of those, and replicas with room by the requests' seconds inside.
double KindProbe::EvidenceOfRoom() const {
  const double saturated = during_.seconds / (during_.seconds + before_.seconds);
  const double roomy = during_.inside_seconds / (during_.inside_seconds + before_.inside_seconds);
  if (during_.inside_seconds == 0 || roomy <= saturated) return 0;
  return during_.answers * std::log(roomy / saturated) +
         before_.answers * std::log((1 - roomy) / (1 - saturated));
}

std::optional<double> KindProbe::Judge() {
  const double evidence = EvidenceOfRoom();
  if (evidence > kRoom) {
    const Span both{.inside_seconds = before_.inside_seconds + during_.inside_seconds,
                    .answers = before_.answers + during_.answers};
    static_cast<Span&>(before_) = during_;
    places_ = pause_ = pause_left_ = 0;
    return both.Took();
  }
  // Hardly any of the further requests may be answered at first.
  const bool is_saturated = evidence <= kSaturated && during_.seconds >= 0.7 * before_.Took();
  if (!is_saturated && during_.seconds < kProbeMost) return std::nullopt;
  if (evidence <= kSaturated) before_.early = 0;
  places_ = 0;
  pause_left_ = pause_ = std::clamp(kPauseGrowth * pause_,
                                    LetsOthersPass() ? kPauseWhileOthersPass : kPauseOtherwise, kPauseMax);
  return std::nullopt;
}

std::optional<double> KindProbe::Step(const ProbeTick& tick) {
  if (places_ > 0) {
    during_.Add(tick);
    return Judge();
  }
  if (!tick.is_held_back) {
    const double fade = std::exp(-tick.seconds);
    before_.Fade(fade);
    held_ *= fade;
    pause_ *= std::exp(-tick.seconds / kCalmMemory);
    pause_left_ = std::min(pause_left_, pause_);
    return std::nullopt;
  }
  if (SkipLock(tick)) return std::nullopt;
  Watch(tick);
  if (!IsDue(tick)) return std::nullopt;
  const double inside = std::max(tick.inside, before_.inside_seconds / before_.seconds);
  places_ = inside - tick.inside + kStepRoots * (1 + std::sqrt(inside));
  during_ = {};
  return std::nullopt;
}

}  // namespace hs
