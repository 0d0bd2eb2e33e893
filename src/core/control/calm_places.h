// Keeps enough places for a service's usual traffic when its answers become slower, as they do with a slow dependency.
//
// Waiting inside saturated replicas stretches answers too, but it never lowers the throughput. So if the replicas serve less
// than in calm while steady traffic waits, the work itself has become slower. By Little's law the usual traffic then needs
//
//   places = requests a second in calm x the time that an answer takes now
//
// The replicas may have no room for that many. So the places follow longer times only while the throughput has come back.
//
// Invariant: there are no such places within kOverloadEcho of a refusal, or while answers take over kQueueDeadline.
//
// Pure.
#pragma once

#include "core/control/limit_tick.h"

namespace hs {

class CalmPlaces {
 public:
  // `latest`: about the last 16 answers. `calm`: the answers of one second in calm.
  void Step(double seconds, const LimitTick& tick, const AnswerTimes& latest, AnswerTimes calm);

  // 0: the service has not become slower.
  double places() const { return places_; }
  // Returns whether the places have risen, and the answers that show the effect are not due yet.
  bool is_unproven() const { return places_ > 0 && unproven_for_ > 0; }
  // AnswerTimes::Useful a second in calm, also of the traffic that only published ports have seen.
  double calm_useful() const { return calm_useful_; }

 private:
  void CountArrivals(double seconds, const LimitTick& tick);

  double places_ = 0;
  double unproven_for_ = 0;  // seconds
  double calm_useful_ = 0;
  double useful_ = 0;  // AnswerTimes::Useful a second, in about the last half of an answer's time
  double open_before_ = 0;
  double arrivals_ = 0;  // in about the last second
  double passed_ = 0;    // requests a second that published ports let pass in calm
};

}  // namespace hs
