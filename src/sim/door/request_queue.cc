#include "sim/door/request_queue.h"

#include <algorithm>
#include <cmath>

namespace hs::sim {

// Knuth's product of uniforms for few, a normal approximation (twelve uniforms) for many.
double RequestQueue::Poisson(double mean) {
  if (mean <= 0) return 0;
  if (mean < 30) {
    const double floor = std::exp(-mean);
    double product = prng_.Unit();
    int count = 0;
    for (; product > floor; ++count) product *= prng_.Unit();
    return count;
  }
  double normal = -6;
  for (int i = 0; i < 12; ++i) normal += prng_.Unit();
  return std::max(0.0, std::round(mean + normal * std::sqrt(mean)));
}

RequestQueue::Passed RequestQueue::Tick(double rate, double capacity_s) {
  const double capacity = capacity_s / kTicks;
  Passed passed;
  passed.arrivals = Poisson(rate / kTicks);
  passed.wait_s = capacity > 0 ? backlog_ / capacity / kTicks : 0;
  const double room = std::max(0.0, capacity * kTicks * deadline_s_ + capacity - backlog_);
  passed.taken = std::min(passed.arrivals, room);
  passed.done = std::min(backlog_ + passed.taken, capacity);
  backlog_ += passed.taken - passed.done;
  return passed;
}

}  // namespace hs::sim
