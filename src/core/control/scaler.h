// Decides once a second how many replicas one service should have.
//
// The "level" is the current desired replica count. docs/internals/CONTROL.md explains these rules:
//  - The base need is the forecast load divided by one replica's capacity. The forecast is for the time at
//    which a replica started now would be ready.
//  - The largest of three margins is added to the need. The queue margin covers random arrivals within a
//    second. SafetyRule::spread * DemandEstimate::spread / capacity covers variation between seconds.
//    backlog / (capacity * catch-up time) covers the requests that already wait.
//  - If the need exceeds the level by more than a dead band, the level rises at once to the need, rounded up.
//  - If the need stayed below the level for the whole scale-down window, the level falls by a part of the
//    surplus.
//  - If more replicas of an overloaded service bring no more answers, they are removed at once (futility.h).
// The `safety` setting changes the parameters of these rules (safety.h).
//
// Invariants:
//  1. min <= level <= max, always.
//  2. The level falls only if max was lowered, if scaling is futile, or if the load was fully measured in
//     every second of the default scale-down window.
//  3. The `safety` setting gives the minimum interval between two scale-downs for a lower need.
//  4. The same samples give the same decisions.
//
// ShareOut accounts for other services, boxes and quotas afterwards. A new controller creates a new Scaler at
// the current level, and does not scale down for a whole scale-down window. A deploy keeps the Scaler.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"
#include "core/control/capacity_learner.h"
#include "core/control/demand.h"
#include "core/control/futility.h"
#include "core/control/scale_types.h"

namespace hs {

struct SafetyRule;

class Scaler {
 public:
  // `level` is the current replica count.
  Scaler(Time now, const ScaleGoal& goal, std::int64_t level);

  // Call this about once a second. `sample` is empty if no node reported; the replica count then stays.
  ScaleDecision Step(Time now, const std::optional<ScaleSample>& sample);

  // Changes the goal. The next Step brings the replica count within the new bounds. The learned capacity and
  // the history are kept.
  void SetGoal(const ScaleGoal& goal);

  // Holds the service at its current level, as an earlier controller did because scaling was futile.
  void InheritFutility(Time now) { futility_.Inherit(now, level_); }

  const FutilityDetector& futility() const { return futility_; }
  std::int64_t level() const { return level_; }
  // Returns the estimated load per second that one replica can serve, if known.
  std::optional<double> capacity() const;
  const DemandEstimate& demand() const { return demand_.Now(); }
  // Replicas needed as of the last sample, not rounded.
  double need() const { return need_; }
  // Returns the scale-down window at the default safety.
  Duration down_window() const { return down_window_; }

 private:
  struct Need {
    Time at;
    double replicas;
  };

  double Load(const ScaleSample& sample) const;
  double ComputeNeed(const ScaleSample& sample, double capacity, const SafetyRule& rule) const;
  double CheapNeed(const ScaleSample& sample, double capacity, const SafetyRule& rule);
  double Margin(double load, double capacity, const SafetyRule& rule) const;
  double Chance(const ScaleSample& sample);
  void Judge(double load, double dead_time, double chance);
  static void Remember(std::deque<Need>& highest, const Need& need, Duration window);
  ScaleDecision Decide(Time now, const ScaleSample& sample, double band, const SafetyRule& rule);
  ScaleDecision::BySafety Compare(double band) const;
  ScaleDecision FollowLoad(Time now, const std::optional<ScaleSample>& sample);
  // Returns the most replicas that a raise may order.
  std::int64_t Most() const;
  ScaleDecision Bounded();
  ScaleDecision Raise(Time now, const ScaleSample& sample);
  void Jumped(Time now, double dead_time);
  ScaleDecision Lower(Time now, double band, const SafetyRule& rule);
  std::string Numbers(const ScaleSample& sample) const;

  ScaleGoal goal_;
  std::int64_t level_;
  CapacityLearner capacity_;
  Demand demand_;
  FutilityDetector futility_;
  std::optional<double> stays_;  // how long a request stays in flight, in seconds
  double need_ = 0;
  // The load forecasts that have yet to be compared with the measured load, one a second, oldest first.
  std::deque<double> forecasts_;
  // The peak replica needs within the scale-down window, in descending order.
  std::deque<Need> highest_;
  // The number of replicas that would be needed if `safety` had its default value, and that number's recent
  // peaks.
  double usual_need_ = 0;
  std::deque<Need> usual_highest_;
  // The recent history of the load and of the replica count needed, one sample a second, newest last. It is
  // recorded only while the `safety` setting is below its default.
  std::deque<double> loads_;
  std::deque<double> needs_;
  Duration down_window_;
  Time blind_;    // when reports were last incomplete
  Time lowered_;  // the last scale-down
  // When the scale-down window was last adjusted. After two window lengths without an adjustment, the window
  // is halved, down to its minimum.
  Time flap_checked_;
  Time jumped_;          // the last sudden rise of the load
  double jump_gap_ = 0;  // seconds between the two previous sudden rises of the load; 0: there were none
  bool ever_lowered_ = false;
};

}  // namespace hs
