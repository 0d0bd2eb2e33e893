// A model of Kubernetes' HorizontalPodAutoscaler, and the search for the safety that costs as much as it does.
//
// `sim --curve` and bench/elasticity share both. All is inline, so that the bench links nothing of the simulator.
#pragma once

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <numeric>
#include <optional>

#include "core/model/workload.h"

namespace hs::sim {

// The defaults of autoscaling/v2 (kubernetes.io, "Horizontal Pod Autoscaling"): sync 15 s, tolerance 10 %, up at most
// max(100 %, 4 pods) per 15 s, down to the highest recommendation of 300 s. The CPU target is 70 %. Metrics: the mean CPU
// of a 15 s window that ended 5 s before the sync, so 12.5 s old on average. Pods that are not ready count as using
// nothing when it would grow.
class Hpa {
 public:
  // At the end of each second. `cpu`: mean share of the ready pods' CPU in it. Returns the pods that should exist.
  int Step(double cpu, int ready, int starting, int level) {
    cpu_.push_back(cpu);
    if (cpu_.size() > 20) cpu_.pop_front();
    if (++seconds_ % 15 != 0 || seconds_ < 20) return level;
    const double use = std::accumulate(cpu_.begin(), cpu_.begin() + 15, 0.0) / 15;
    const int all = ready + starting;
    double ratio = use / 0.7;
    int wanted = level;
    if (ratio > 1 && all > ready) {
      ratio = ratio * ready / all;
      if (ratio > 1.1) wanted = static_cast<int>(std::ceil(ratio * all - 1e-9));
    } else if (std::abs(ratio - 1) > 0.1) {
      wanted = static_cast<int>(std::ceil(ratio * ready - 1e-9));
    }
    recommended_.push_back(wanted);
    if (recommended_.size() > 300 / 15) recommended_.pop_front();
    if (wanted > level) return std::min(wanted, std::max(2 * level, level + 4));
    return std::min(level, std::ranges::max(recommended_));
  }

 private:
  std::size_t seconds_ = 0;
  std::deque<double> cpu_;
  std::deque<int> recommended_;
};

// A safety that costs at most `cost`, while the next higher one costs more; none when even the lowest does. It is found
// by halving, so by cost alone: nothing is picked for its luck. `cost_of` is asked at most 7 times.
template <typename CostOf>
std::optional<std::uint32_t> SafetyAtCost(double cost, CostOf cost_of) {
  std::uint32_t within = kSafetyMin - 1, above = kSafetyMax + 1;
  while (above - within > 1) {
    const std::uint32_t middle = (within + above) / 2;
    (cost_of(middle) <= cost ? within : above) = middle;
  }
  return within < kSafetyMin ? std::nullopt : std::optional(within);
}

}  // namespace hs::sim
