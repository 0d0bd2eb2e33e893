#include "core/control/calm_places.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/queue_room.h"

namespace hs {
namespace {

constexpr double kRestored = 0.6;     // of the throughput in calm
constexpr double kMemoryLeast = 0.5;  // seconds
constexpr double kEnoughAnswers = 3;
constexpr double kRise = 1.25;
constexpr double kSteady = 2,
                 kChance =
                     3;  // More requests a second than so many times the calm's, plus so many, are a storm.
constexpr double kPortWeight = 0.3;  // of one look; a port counts few connections in a second

}  // namespace

void CalmPlaces::CountArrivals(double seconds, const LimitTick& tick) {
  const double open = tick.inside + tick.queued;
  const double arrived = std::max(0.0, tick.answers.count + open - std::exchange(open_before_, open));
  arrivals_ = arrivals_ * std::exp(-seconds) + arrived;
  if (tick.has_refused) return;  // Refused requests are not counted.
  passed_ *= std::exp(-seconds / kCalmMemory);
  if (tick.calm_share > 0) passed_ += kPortWeight * (tick.calm_share * arrivals_ - passed_);
}

void CalmPlaces::Step(double seconds, const LimitTick& tick, const AnswerTimes& latest, AnswerTimes calm) {
  CountArrivals(seconds, tick);
  const double took = latest.count > 0 ? latest.took / latest.count : 0;
  const double memory = std::max(kMemoryLeast, took / 2);
  useful_ = useful_ * std::exp(-seconds / memory) + tick.answers.Useful() / memory;
  if (passed_ > calm.count && latest.count > 0) {
    calm = latest;
    calm.Scale(passed_ / latest.count);
  }
  calm_useful_ = calm.Useful();

  const double stretch = latest.Stretch(), before = places_;
  // Quick requests would hide late pages in the mean.
  const bool is_late = std::max(took, stretch * tick.usual) > ToSeconds(kQueueDeadline);
  if (tick.has_refused || is_late || (latest.count >= kEnoughAnswers && stretch <= kTimely)) {
    places_ = 0;
  } else if (places_ == 0) {
    const bool serves_less = tick.inside < calm.Useful() * stretch;
    const bool is_steady = arrivals_ <= kSteady * calm.count + kChance;
    if (tick.queued > 0 && stretch > kTimely && serves_less && is_steady)
      places_ = kTimely * calm.count * took;
  } else if (useful_ >= kRestored * calm.Useful()) {
    places_ = std::max(places_, kGain * calm.count * took);
  }
  places_ = std::min(places_, kLimitMax * std::max<double>(1, tick.replicas));
  unproven_for_ = places_ > kRise * before ? kRise * took : unproven_for_ - seconds;
}

}  // namespace hs
