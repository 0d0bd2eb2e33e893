// The queue in front of all replicas of a simulated service, in ticks of a tenth of a second.
//
// Requests arrive at random at a given rate. A request that would wait longer than the deadline is refused.
#pragma once

#include "base/prng.h"

namespace hs::sim {

class RequestQueue {
 public:
  static constexpr int kTicks = 10;  // a second

  // Requests of one tick.
  struct Passed {
    double arrivals = 0;
    double taken = 0;   // of the arrivals; the others were refused
    double done = 0;    // answered
    double wait_s = 0;  // behind those that were there before
  };

  RequestQueue(Prng prng, double deadline_s) : prng_(prng), deadline_s_(deadline_s) {}

  // `rate`: requests a second that are meant to arrive. `capacity_s`: those that the ready replicas answer.
  // The arrivals depend on the seed and the rates alone.
  Passed Tick(double rate, double capacity_s);

  double backlog() const { return backlog_; }

 private:
  double Poisson(double mean);

  Prng prng_;
  double deadline_s_;
  double backlog_ = 0;
};

}  // namespace hs::sim
