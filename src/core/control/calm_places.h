// Keeps enough places for a service's usual traffic when its answers become slower, as they do with a slow dependency.
//
// Waiting inside saturated replicas stretches answers too, but it never lowers the throughput. So if the replicas serve less
// than in calm while steady traffic waits, the work itself has become slower. By Little's law the usual traffic then needs
//
//   places = requests a second in calm x the time that an answer takes now
//
// The replicas may have no room for that many. So they get at most what they answer in one such time plus 2.25 s.
// With room, that raises their throughput, and with it the places. Without room, it bounds the wait inside.
//
// Invariant: there are no such places within kOverloadEcho of a refusal, or while answers take over kQueueDeadline.
//
// Pure.
#pragma once

#include <deque>

#include "core/control/limit_tick.h"

namespace hs {

class CalmPlaces {
 public:
  // `latest`: about the last 16 answers. `calm`: the answers of one second in calm.
  void Step(double seconds, const LimitTick& tick, const AnswerTimes& latest, AnswerTimes calm);

  // 0: the service has not become slower.
  double places() const { return places_; }
  // The seconds that work takes now without waiting; 0: unknown, or the service has not become slower.
  double unqueued_took() const { return places_ > 0 ? unqueued_took_ : 0; }
  // Returns whether the places have risen, and the answers that show the effect are not due yet.
  bool is_unproven() const { return places_ > 0 && now_ < proven_at_; }
  // AnswerTimes::Useful a second in calm, also of the traffic that only published ports have seen.
  double calm_useful() const { return calm_useful_; }

 private:
  struct Look {
    double at = 0;
    AnswerTimes answers{};
  };

  void Count(double seconds, const LimitTick& tick);
  // Returns the answers a second in the last `seconds`. Two waves of answers that far apart never both count.
  AnswerTimes AnswerRate(double seconds) const;

  // Times are seconds.
  double now_ = 0;
  std::deque<Look> looks_;  // those with answers
  double places_ = 0;
  double tried_ = 0, proven_at_ = 0;  // the places of the last rise, and when answers show its effect
  double unqueued_at_ = 0;
  double first_took_ = 0, first_inside_ = 0;  // when the slowdown was found
  double unqueued_took_ = 0;
  double calm_useful_ = 0;
  double open_before_ = 0;
  double arrivals_ = 0;       // in about the last second
  double arrivals_most_ = 0;  // since requests wait
  double passed_ = 0;         // requests a second that published ports let pass in calm
};

}  // namespace hs
