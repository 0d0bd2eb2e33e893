#include "core/control/calm_places.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/queue_room.h"

namespace hs {
namespace {

constexpr double kLoss = 0.8;  // of the throughput in calm
constexpr double kEnoughAnswers = 8;
constexpr double kClearStretch = 5;
constexpr double kRise = 1.25;
// More arrivals than so many times those of the calm, plus so many a second, are a storm.
constexpr double kSteady = 2, kChance = 3;
constexpr double kPortWeight = 0.3;  // of one look; a port counts few connections in a second
constexpr double kSpanLeast = 0.2, kWaitInside = 2.25;  // seconds

}  // namespace

void CalmPlaces::Count(double seconds, const LimitTick& tick) {
  now_ += seconds;
  if (tick.queued == 0) unqueued_at_ = now_;
  while (!looks_.empty() && now_ - looks_.front().at > ToSeconds(kQueueDeadline)) looks_.pop_front();
  if (tick.answers.count > 0) looks_.push_back({now_, tick.answers});

  const double open = tick.inside + tick.queued + tick.exempt;
  const double arrived = std::max(0.0, tick.answers.count + open - std::exchange(open_before_, open));
  arrivals_ = arrivals_ * std::exp(-seconds) + arrived;
  // Doors send few requests to a box that is full, so a storm may show there only at first.
  arrivals_most_ = std::max(arrivals_, tick.queued > 0 ? arrivals_most_ : 0);
  if (tick.has_refused) return;  // Refused requests are not counted.
  passed_ *= std::exp(-seconds / kCalmMemory);
  if (tick.calm_share > 0) passed_ += kPortWeight * (tick.calm_share * arrivals_ - passed_);
}

AnswerTimes CalmPlaces::AnswerRate(double seconds) const {
  AnswerTimes answers;
  for (const Look& look : looks_) {
    if (now_ - look.at < 0.9 * seconds) answers.Add(look.answers);
  }
  answers.Scale(1 / seconds);
  return answers;
}

void CalmPlaces::Step(double seconds, const LimitTick& tick, const AnswerTimes& latest, AnswerTimes calm) {
  Count(seconds, tick);
  if (passed_ > calm.count && latest.count > 0) {
    calm = latest;
    calm.Scale(passed_ / latest.count);
  }
  calm_useful_ = calm.Useful();

  const double stretch = latest.Stretch(), took = latest.count > 0 ? latest.took / latest.count : 0;
  // Quick requests would hide late pages in the mean.
  const double work_took = std::max(took, stretch * tick.usual);
  const bool is_over = latest.count >= kEnoughAnswers && stretch <= kTimely && tick.queued == 0;
  if (is_over || tick.has_refused || work_took > ToSeconds(kQueueDeadline)) {
    places_ = 0;
    return;
  }
  // The first answers may have waited inside, as those of any limit do, unless more places have cost no time.
  const bool has_room = tick.inside >= kGain * first_inside_ && work_took <= kRise * first_took_;
  const bool is_storm = arrivals_most_ > kSteady * calm.count + kChance;
  unqueued_took_ = has_room ? first_took_ : is_storm ? 0 : first_took_ / kGain;
  // A crowd by chance can look like a slowdown, and must not leave its places to the next storm.
  if (tick.queued == 0) places_ = std::min(places_, kGain * tick.inside + kChance);
  if (tick.queued == 0 || took == 0 || is_storm) return;
  const double span = std::max(kSpanLeast, work_took);
  const double rate =
      AnswerRate(std::max(span, std::min(now_ - unqueued_at_, ToSeconds(kQueueDeadline)))).count;
  if (places_ == 0) {
    // The first answers of a slowdown are its quickest, so their number may show it before their times do.
    const bool serves_less = (kGain * tick.queued >= tick.inside && rate < kLoss * calm.count) ||
                             (stretch > kClearStretch && tick.inside < calm.count * took);
    if (!serves_less) return;
    first_took_ = work_took;
    tried_ = first_inside_ = tick.inside;
    unqueued_took_ = work_took / kGain;
  }
  const double needed = calm.count * std::max(took, tick.inside / std::max(1.0, rate));
  const double answered = AnswerRate(span).Weight(tick.usual) * (first_took_ + kWaitInside);
  const double places = std::min({kGain * needed, answered, kLimitMax * std::max<double>(1, tick.replicas)});
  // The first wave of answers is still coming. Behind a port, it may have waited for the requests that were let pass.
  const bool is_first_wave = places_ == 0 && !tick.is_bypassed;
  if (is_first_wave || places > kRise * tried_) {
    proven_at_ = now_ + kRise * span;
    tried_ = std::max(places, tick.inside);
  }
  places_ = std::max(places_, places);
}

}  // namespace hs
