#include "core/control/kind_probe.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace hs {
namespace {

// Times are seconds.
constexpr double kBaselineMemory = 15, kLatestMemory = 2;
constexpr double kEarlyShare = 0.25;  // of the time that a queue would take
constexpr double kEarlyLeast = 0.7;   // what is left of one early answer after 5 s
constexpr double kLockGaps = 4;  // A silence of more than so many mean gaps between answers may be a lock.
constexpr double kOthersFrom = 0.5;   // Earlier answers of other work are from before the crowd.
constexpr double kTimelyLeast = 1.5;  // what is left of two looks after 4 s
constexpr double kPassing = 2.0 / 3,
                 kHeldUp = 1.0 / 3;  // shares of the looks with timely answers of other work
// A kind must have been held back for so long: with early answers while other work passes, with early answers alone, and
// with only late ones while other work passes.
constexpr double kHeldBoth = 2, kHeldEarly = 8, kHeldLate = 12;
constexpr double kStepRoots =
    6;  // A step of so many roots of the requests shows within about one answer's time.
constexpr double kRoom = 3, kSaturated = -2;  // logarithms of the odds: 20 to 1 for room, 7 to 1 against
constexpr double kFirstAnswers =
    0.7;  // of a request's time, in which hardly any further request may be answered
constexpr double kProbeMost = 15, kSuspectSilence = 1.5;
constexpr double kOutdatingAnswers = 20;
constexpr double kWave = 15;  // in which saturated replicas work off the requests of a probe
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
  silences *= std::sqrt(factor);  // Slow polls end few silences, so those are remembered twice as long.
  others *= factor;
  timely *= factor;
}

// The end of a lock would look like the gain of a probe, so the baseline leaves a lock out.
bool KindProbe::MayBeLocked() const {
  return silence_ > kPromptSeconds ||
         (before_.answers >= kLockGaps && silence_ * before_.answers > kLockGaps * before_.seconds);
}

void KindProbe::AddToBaseline(const ProbeTick& tick) {
  if (held_ > kOthersFrom && tick.others.count > 0) {
    ++before_.others;
    if (tick.others.Stretch() <= kTimely) ++before_.timely;
  }
  before_.Fade(std::exp(-tick.seconds / kBaselineMemory));
  before_.Add(tick);
  if (tick.took_each > 0 && tick.took_each * before_.answers < kEarlyShare * before_.seconds) ++before_.early;
  held_ += tick.seconds;
  pause_left_ -= tick.seconds;
}

bool KindProbe::LetsOthersPass() const {
  return before_.timely >= std::max(kTimelyLeast, kPassing * before_.others);
}

bool KindProbe::IsDue(const ProbeTick& tick) const {
  const bool holds_up_others = before_.others >= kEarlyLeast && before_.timely < kHeldUp * before_.others;
  const bool is_slow = before_.Took() > std::max(kProbedSeconds, kTimely * tick.normal);
  if (!tick.may_begin || pause_left_ > 0 || !is_slow || holds_up_others) return false;
  if (before_.early >= kEarlyLeast) return held_ >= (LetsOthersPass() ? kHeldBoth : kHeldEarly);
  // The kind may wait for something that other work does not need, such as a database.
  const bool is_always_late =
      before_.Took() > kTimely * kPromptSeconds && before_.silences >= 2 && silence_ < 1;
  return LetsOthersPass() && is_always_late && held_ >= kHeldLate;
}

void KindProbe::Watch(const ProbeTick& tick) {
  if (!tick.is_held_back) {
    const double fade = std::exp(-tick.seconds);
    before_.Fade(fade);
    held_ *= fade;
    pause_ *= std::exp(-tick.seconds / kCalmMemory);
    pause_left_ = std::min(pause_left_, pause_);
    return;
  }
  if (tick.answers > 0 && silence_ >= 1) ++before_.silences;
  silence_ = tick.answers > 0 ? 0 : silence_ + tick.seconds;
  if (MayBeLocked()) return;
  AddToBaseline(tick);
  if (!IsDue(tick)) return;
  const double inside = std::max(tick.inside, before_.inside_seconds / before_.seconds);
  phase_ = Phase::kProbing;
  places_ = inside - tick.inside + kStepRoots * (1 + std::sqrt(inside));
  latest_ = {};
}

// Returns the logarithm of the likelihood ratio. Saturated replicas divide their answers between the baseline and the probe
// by the seconds of those, and replicas with room by the requests' seconds inside.
double KindProbe::EvidenceOfRoom() const {
  const double saturated = latest_.seconds / (latest_.seconds + before_.seconds);
  const double roomy = latest_.inside_seconds / (latest_.inside_seconds + before_.inside_seconds);
  if (roomy <= saturated) return 0;
  return latest_.answers * std::log(roomy / saturated) +
         before_.answers * std::log((1 - roomy) / (1 - saturated));
}

void KindProbe::Probe(const ProbeTick& tick) {
  latest_.Add(tick);
  if (before_.Took() < kPromptSeconds) delays_for_ = kWave;
  const double evidence = EvidenceOfRoom();
  if (evidence > kRoom) {
    phase_ = Phase::kRoom;
    delays_for_ = 0;
    room_ = {.took = (before_.inside_seconds + latest_.inside_seconds) / (before_.answers + latest_.answers)};
    return;
  }
  const bool is_saturated = evidence <= kSaturated && latest_.seconds >= kFirstAnswers * before_.Took();
  if (!is_saturated && latest_.seconds < kProbeMost) return;
  if (evidence <= kSaturated) before_.early = 0;
  Pause();
}

// A deploy may have made the kind ordinary work, for which the places of its former crowd would let a storm in.
// The first answers of a crowd that connects are quick too, but not for the time of a whole request.
bool KindProbe::IsOutdated(const ProbeTick& tick) {
  if (tick.inside > kQuietInside + kEarlyShare * room_.usual_open) {
    few_ = {};
  } else if (tick.inside + tick.answers > 0) {
    few_.Add(tick);
  }
  if (few_.answers < kOutdatingAnswers || few_.seconds < room_.took) return false;
  return std::exchange(few_, {}).Took() < kEarlyShare * room_.took;
}

void KindProbe::Grant(const ProbeTick& tick) {
  latest_.Fade(std::exp(-tick.seconds / std::max(kLatestMemory, room_.took)));
  latest_.Add(tick);
  // By Little's law, so many requests would be inside if none of them waited.
  const double explained = room_.took * latest_.answers / latest_.seconds;
  if (tick.inside > 0) room_.usual_open *= std::exp(-tick.seconds / kOpenMemory);
  if (tick.is_calm) room_.usual_open = std::max(room_.usual_open, std::min(tick.inside, kGain * explained));
  places_ = std::max(kGain * explained + kQuietInside, UsualPlaces(room_.usual_open));
  const bool fills_replicas = tick.is_held_back && latest_.Took() >= kGain * room_.took;
  if (!fills_replicas && !IsOutdated(tick)) return;
  if (fills_replicas) delays_for_ = kWave;
  Pause();
  before_ = {};
  held_ = 0;
}

void KindProbe::Pause() {
  phase_ = Phase::kWatching;
  places_ = 0;
  const double least = LetsOthersPass() ? kPauseWhileOthersPass : kPauseOtherwise;
  pause_left_ = pause_ = std::clamp(kPauseGrowth * pause_, least, kPauseMax);
}

void KindProbe::Adopt(const KindRoom& room) {
  if (phase_ == Phase::kWatching && pause_ == 0) {
    phase_ = Phase::kRoom;
    room_ = room;
  }
  room_.usual_open = std::max(room_.usual_open, room.usual_open);
}

void KindProbe::Step(const ProbeTick& tick) {
  if (tick.seconds <= 0) return;
  delays_for_ -= tick.seconds;
  const bool looks_like_polls =
      before_.Took() > kProbedSeconds && (before_.early >= kEarlyLeast || silence_ > kSuspectSilence);
  is_suspect_ = tick.is_held_back && tick.may_begin && (phase_ != Phase::kWatching || looks_like_polls);
  switch (phase_) {
    case Phase::kWatching:
      return Watch(tick);
    case Phase::kProbing:
      return Probe(tick);
    case Phase::kRoom:
      return Grant(tick);
  }
}

}  // namespace hs
