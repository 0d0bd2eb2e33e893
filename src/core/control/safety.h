// The parameters of the scaling law that `safety` of x-scale changes.
#pragma once

#include "base/time.h"

namespace hs {

// The values here are those of the default safety.
struct SafetyRule {
  double spread = 1.6;       // standard deviations that are kept free: enough in 19 of 20 seconds
  double ahead = 1;          // share of the dead time over which growth is forecast
  double owed = 1;           // share of the backlog that replicas are ordered for
  Duration step_down = 10s;  // between two falls
  double step_share = 0.34;  // of the surplus that leaves with one fall
};

}  // namespace hs
