// Learns in calm how much of the processor a service's requests use, and tells when the processor is their limit.
//
// The present use is measured once a second, and a storm can fill the replicas before that. The cost is known beforehand.
//
// Pure. Times are seconds.
#pragma once

#include "core/control/limit_tick.h"

namespace hs {

class PageCost {
 public:
  // Takes a look at which no request waits or was lately refused.
  void Learn(double seconds, const LimitTick& tick);

  // Returns the most pages a second that the processor allows. `queued`: for how long requests have been waiting.
  // Infinity: the cost is unknown, or the present use refutes it.
  double RateMost(const LimitTick& tick, double queued) const;
  // Returns whether requests use all the processor that the replicas can get, so that more of them bring no more answers.
  // `workers`: the normal times of a second's answers.
  bool FillsProcessor(const LimitTick& tick, double workers) const;

 private:
  // Returns the part of their normal time that requests spend computing, or 1 before any answer.
  // Background work that comes and goes makes it too high.
  double Share() const;

  // Fading sums of the processor's time, of time and of normal times.
  double used_ = 0, measured_ = 0, normal_ = 0;
  // The fewest cores in this window of time and in the one before. They count as background work.
  double window_ = 0, fewest_ = 0, fewest_before_ = 0;
};

}  // namespace hs
