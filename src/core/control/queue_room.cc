#include "core/control/queue_room.h"

#include <algorithm>
#include <cmath>

#include "core/control/limit.h"

namespace hs {

namespace {

constexpr double kMemory = 1;  // seconds
constexpr Duration kLastsLongEnough = 200ms;
constexpr double kWaitMin = 0.05, kWaitMax = 0.125;  // seconds
// A backlog is 0.8 s of work. At a small site chance alone queues that much, so there it is 24 requests, or 2 s of work.
constexpr double kBacklogSeconds = 0.8, kBacklogRequests = 24, kBacklogSecondsMax = 2;
constexpr double kLeftShare = 0.2;  // Fewer clients may leave for reasons of their own.
constexpr double kSeenShare = 0.1, kStoodAnswers = 30;
constexpr Duration kHope = 10s;  // without an answer: the first ones may not be due yet

}  // namespace

std::uint32_t QueueRoom::Step(Time now, const QueueTick& tick) {
  const double seconds = seen_ ? ToSeconds(now - last_) : 0;
  const bool waits = tick.queued > 0;
  if (!seen_ || waits == stands_) other_since_ = now;
  // Between two answers of a slow site, a short queue is often empty.
  const double pause = short_ ? std::min(kGain * tick.usual, kMemory) : 0;
  if (now - other_since_ >= kLastsLongEnough && ToSeconds(now - other_since_) >= pause) {
    stands_ = waits;
    other_since_ = now;
  }
  seen_ = true;
  last_ = now;
  if (tick.completed > 0 || tick.inside == 0 || answered_at_ == Time{}) answered_at_ = now;
  // An idle box looks again within a second of the next request.
  if (seconds > kMemory) answered_at_ = std::max(answered_at_, now - 1s);
  if (seconds <= 0) return room_;
  const double fade = std::exp(-seconds / kMemory);
  seconds_ = seconds_ * fade + seconds;
  done_ = done_ * fade + tick.completed;
  inside_ = inside_ * fade + tick.inside * seconds;
  const double residence = done_ > 0 ? inside_ / done_ : 0;
  const double patience = std::min(kWaitMax, std::max(kWaitMin, residence / 2));
  const double room = std::ceil(done_ / seconds_ * patience - 0.01);  // a hair is nobody
  const Duration silence = now - answered_at_;
  const bool unknown = done_ < 1 && silence < kHope && (!short_ || silence >= kQueueDeadline);
  const double rate = done_ / seconds_;
  // Behind a burst of long polls, the recent answers understate what even one worker serves.
  const double least = tick.usual > 0 ? std::min(2 * kBacklogRequests, kBacklogSecondsMax / tick.usual) : 0;
  // As many as are inside wait only for one answer's time.
  const double backlog =
      std::max({least, std::min(tick.inside, kBacklogRequests),
                std::clamp(kBacklogRequests, kBacklogSeconds * rate, kBacklogSecondsMax * rate)});
  stood_answers_ = stands_ ? stood_answers_ + tick.completed : 0;
  // A door with few of the clients cannot tell. Chance seldom keeps a queue standing for many answers.
  const bool is_left = tick.door.arrivals > kSeenShare * rate
                           ? tick.door.departures > kLeftShare * std::min(rate, tick.door.arrivals)
                           : stood_answers_ > kStoodAnswers && tick.queued > kBacklogSeconds * rate;
  const bool is_swamped =
      tick.works_for_port &&
      (short_ || ToSeconds(silence) >= std::max(ToSeconds(kQueueDeadline), kTimely * tick.usual));
  // Without answers the limit never settles.
  const bool may_rise = tick.open && silence < kHope;
  const bool is_overloaded = !unknown && (short_ || (!may_rise && (tick.queued > backlog || is_left)));
  short_ = stands_ && (is_overloaded || is_swamped);
  room_ = static_cast<std::uint32_t>(std::clamp<double>(room, short_ ? kRoomMin : kRoomAtFirst, kRoomMax));
  return room_;
}

}  // namespace hs
