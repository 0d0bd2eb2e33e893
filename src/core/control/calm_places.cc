#include "core/control/calm_places.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/queue_room.h"

namespace hs {
namespace {

constexpr double kLoss = 0.8, kRestored = 0.6;  // of the throughput in calm
constexpr double kEnoughAnswers = 3;
constexpr double kClearStretch = 5;
constexpr double kRise = 1.25;
// More arrivals than so many times those of the calm, plus so many a second, are a storm.
constexpr double kSteady = 2, kChance = 3;
constexpr double kPortWeight = 0.3;  // of one look; a port counts few connections in a second
constexpr double kSpanLeast = 0.2;   // seconds

}  // namespace

void CalmPlaces::Count(double seconds, const LimitTick& tick) {
  now_ += seconds;
  while (!looks_.empty() && now_ - looks_.front().at > ToSeconds(kQueueDeadline)) looks_.pop_front();
  if (tick.answers.count > 0) looks_.push_back({now_, tick.answers.Useful()});

  const double open = tick.inside + tick.queued;
  const double arrived = std::max(0.0, tick.answers.count + open - std::exchange(open_before_, open));
  arrivals_ = arrivals_ * std::exp(-seconds) + arrived;
  if (tick.has_refused) return;  // Refused requests are not counted.
  passed_ *= std::exp(-seconds / kCalmMemory);
  if (tick.calm_share > 0) passed_ += kPortWeight * (tick.calm_share * arrivals_ - passed_);
}

double CalmPlaces::UsefulRate(double seconds) const {
  double useful = 0;
  for (const Look& look : looks_) useful += now_ - look.at < 0.9 * seconds ? look.useful : 0;
  return useful / seconds;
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
  if (tick.has_refused || work_took > ToSeconds(kQueueDeadline) ||
      (latest.count >= kEnoughAnswers && stretch <= kTimely)) {
    places_ = slowdown_ = 0;
    return;
  }
  // Near the capacity, the limit's own queue inside the replicas can look like a small slowdown.
  const bool is_clear = stretch > kClearStretch || UsefulRate(kRise * work_took) < kLoss * calm_useful_;
  const bool serves_less =
      tick.queued > 0 && stretch > kTimely && tick.inside < calm_useful_ * stretch && is_clear;
  const bool is_steady = arrivals_ <= kSteady * calm.count + kChance;
  if (slowdown_ == 0 && !(serves_less && is_steady)) return;
  if (slowdown_ == 0 || (stretch > slowdown_ && UsefulRate(span_) >= kRestored * calm_useful_)) {
    slowdown_ = stretch;
    span_ = std::max(kSpanLeast, work_took);
  }
  const double worked_on = slowdown_ * UsefulRate(span_);
  const double places = std::min(kGain * std::min(worked_on, calm.count * took),
                                 kLimitMax * std::max<double>(1, tick.replicas));
  // The first wave of answers is still coming. Behind a port, it may have waited for the requests that were let pass.
  const bool is_first_wave = places_ == 0 && !tick.is_bypassed;
  if (is_first_wave || places > kRise * std::max(places_, tick.inside)) proven_at_ = now_ + kRise * span_;
  places_ = std::max(places_, places);
}

}  // namespace hs
