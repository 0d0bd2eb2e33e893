// Follows whether a replica computes: it uses most of the processor that one of its threads can get.
//
// Each change is flooded, so the state ends only after some seconds.
#pragma once

#include "base/time.h"

namespace hs {

class ComputingWatch {
 public:
  // `share` is the ShareOfThread of the last second. On a full box the replica must share the cores with others.
  bool Step(Time now, double share, bool is_box_full = false) {
    if (share >= (is_box_full ? kShareOnFullBox : kShare)) until_ = now + kEndsAfter;
    return now < until_;
  }

 private:
  static constexpr double kShare = 0.75, kShareOnFullBox = 0.4;
  static constexpr Duration kEndsAfter = 3s;

  Time until_{};
};

}  // namespace hs
