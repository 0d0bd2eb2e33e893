// Decides how many requests a service's replicas on one box work on at once.
//
// Each answer has a normal time, which its kind takes without queueing (request_kinds.h). The normal times of one
// second's answers add up to the number of requests that the replicas really work on (Little's law). Any further request
// only waits inside a replica, where the door can neither order nor refuse it. So, as in BBR (Cardwell et al. 2016):
//
//   limit = 2 x sum of the normal times a second + 1
//
// The *stretch* is the time that answers take, divided by their normal time. It rises with the limit when the replicas are
// saturated. A stretch that stays when the limit changes has another cause, such as a slow dependency. The normal times
// are then multiplied by it. Finding that out takes seconds, so calm_places.h keeps the usual traffic served meanwhile.
// docs/internals/CONTROL.md, "Overload", argues for the numbers.
//
// Invariants:
//  1. max(2, replicas) <= limit <= kLimitMax x replicas.
//  2. Without a queue, the limit stays above the requests inside.
//  3. While nothing is answered, the limit never falls. It grows by one for each 6 usual times, unless the replicas compute.
//
// Pure. Does not know of queues' order, kinds or HAProxy.
#pragma once

#include <cstdint>

#include "base/time.h"
#include "core/control/calm_places.h"
#include "core/control/limit_tick.h"

namespace hs {

inline constexpr std::uint32_t kLimitAtFirst = 128;  // of a replica, until its box's agent has looked
// The same of a replica that is added to a running door. With more, it would take the whole queue of an overload.
inline constexpr std::uint32_t kLimitOfAdded = 2;

// While nothing is answered, one more request is let in after this many normal times. A single worker then needs a sixth
// of the pause to work them off.
inline constexpr double kStalledTimes = 6;

class ConcurrencyLimit {
 public:
  // Returns the new limit, for all replicas together.
  std::uint32_t Step(Time now, const LimitTick& tick);

  std::uint32_t limit() const;
  // Returns whether the limit may still rise soon, in which case a queue does not mean overload.
  bool open() const { return phase_ != Phase::kSteering || calm_places_.is_unproven(); }
  bool is_guess() const { return calm_places_.is_guess(); }

 private:
  enum class Phase : std::uint8_t {
    kCalm,      // No request has waited for a second.
    kOpening,   // Requests wait, and timely answers raise the limit quickly.
    kSteering,  // Requests wait, and the limit is set once in each round of measurement.
  };
  enum class Probe : std::uint8_t { kNone, kUp, kDown };
  // A throughput, as AnswerTimes::Useful a second, that was measured with this many requests inside.
  struct Point {
    double inside = 0;
    double useful = 0;
    double stretch_least = 0;  // A point with fewer requests shows a slowdown only from this stretch on.
  };
  // The measurements since the phase began or the limit was set.
  struct Round {
    AnswerTimes answers{};
    double seconds = 0;
    double inside_seconds = 0;

    void Fade(double factor);
  };

  void Calm(const LimitTick& tick);
  void BeginOpening(double now);
  void Open(double now, double seconds, const LimitTick& tick);
  void Steer(double now, const LimitTick& tick);
  void AdoptSlowdown(double now, double work_takes, const LimitTick& tick);
  // Makes the latest answers the reference of the next rounds, and returns the limit that they ask for.
  double ReferToPresent(const LimitTick& tick);
  bool IsStarved(const Point& point, const LimitTick& tick) const;
  Probe ChooseProbe(const Point& point, const AnswerTimes& answers, const LimitTick& tick) const;
  // Corrects `slowdown_` by the point of this round and that of the one before.
  void Compare(const Point& point, double stretch);
  double SlowdownMost(const Point& point, double stretch, const LimitTick& tick) const;
  void BeginRound(double now, double limit);
  double Wanted(const Round& round) const;

  Phase phase_ = Phase::kCalm;
  double limit_ = 0;
  double least_ = 2;
  double slowdown_ = 1;  // the stretch that does not come from queueing

  // Times are seconds on the caller's clock.
  double looked_at_ = 0;
  double queued_at_ = 0;
  double answered_at_ = 0;
  double raised_at_ = 0;   // when the opening last raised the limit
  double flushed_at_ = 0;  // when it began, or last let in all that waited
  double settled_at_ = 0;  // from when on the round measures
  double working_ = 0;
  double proven_ = 0;      // twice the most requests that were answered at once and in time; it fades
  bool keeps_up_ = false;  // The opening's requests have hardly waited inside.
  bool is_burst_ = false;  // Few more of them are coming.

  double inside_before_ = 0;
  Round round_;
  Round calm_;          // about the last minute without a queue
  AnswerTimes latest_;  // about the last 16 answers
  CalmPlaces calm_places_;
  Point reference_;
  Probe probe_ = Probe::kNone;  // of this round
  Probe last_probe_ = Probe::kNone;
  int rounds_until_probe_ = 0;
  int probe_pause_ = 0;
};

}  // namespace hs
