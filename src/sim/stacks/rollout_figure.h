// Many rollouts on three simulated boxes, with the real controller and the real ejection, and what became of them.
//
// A good version meets 1 to 10 replicas, 10 to 200 requests a second, usual errors of up to 3 %, cold caches and a flaky
// dependency. It is watched for 40 s after its rollout. A bad version meets 10 replicas, 200 requests a second and 0.1 % errors.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/stacks/versioned_service.h"

namespace hs::sim {

struct RolloutFigure {
  std::uint64_t stopped = 0;  // found worse, during the rollout or after it
  std::uint64_t not_judged = 0;
  std::uint64_t long_ejections = 0;  // of good versions' replicas
  // Sum and maximum, from the deploy until one version runs alone and has its verdict.
  double seconds = 0, seconds_max = 0;
  double failed = 0, failed_max = 0;   // requests
  std::vector<std::string> surprises;  // with their seeds
};

// One seed for each rollout.
RolloutFigure MeasureRollouts(VersionKind kind, std::uint64_t first_seed, std::uint64_t count);

}  // namespace hs::sim
