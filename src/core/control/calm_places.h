// Keeps enough places for a service's usual traffic when its answers become slower, as they do with a slow dependency.
//
// Waiting inside saturated replicas stretches answers too, but it never lowers the throughput. So if the replicas serve less
// than in calm while steady traffic waits, the work itself has become slower. By Little's law the usual traffic then needs
//
//   places = requests a second in calm x the time that an answer takes now
//
// The replicas may have no room for that many. So they get at most twice the requests that they have answered in one such
// time, and a longer time is believed only while most of the throughput has come back.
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
  // Returns whether the places have risen, and the answers that show the effect are not due yet.
  bool is_unproven() const { return places_ > 0 && now_ < proven_at_; }
  // AnswerTimes::Useful a second in calm, also of the traffic that only published ports have seen.
  double calm_useful() const { return calm_useful_; }

 private:
  struct Look {
    double at = 0;
    double useful = 0;
  };

  void Count(double seconds, const LimitTick& tick);
  // Returns AnswerTimes::Useful a second in the last `seconds`. Two waves of answers that far apart never both count.
  double UsefulRate(double seconds) const;

  // Times are seconds.
  double now_ = 0;
  std::deque<Look> looks_;  // those with answers
  double places_ = 0;
  double proven_at_ = 0;
  double slowdown_ = 0;  // the stretch of answers that have not waited; 0: none
  double span_ = 0;      // the time of such an answer
  double calm_useful_ = 0;
  double open_before_ = 0;
  double arrivals_ = 0;  // in about the last second
  double passed_ = 0;    // requests a second that published ports let pass in calm
};

}  // namespace hs
