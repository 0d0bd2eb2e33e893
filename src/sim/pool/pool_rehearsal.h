// What a pool costs on one load and how much capacity is missing with it, beside a clairvoyant and a model of Kubernetes.
//
// Levels, the need and the orders come from the code that decides them for real. As for a safety curve there is no cluster around
// it: all boxes are alike, none fails, and only the service that takes the load runs.
#pragma once

#include "core/model/pool.h"
#include "sim/load/rehearsal.h"

namespace hs::sim {

struct PoolRehearsalOptions {
  PoolSpec spec;
  Capacity box;
  Duration boot = 60s;  // from `create` to the join
};

struct PoolCost {
  double box_hours = 0;        // of all boxes, a machine's from its order on
  double pool_hours = 0;       // of these, the pool's
  double missing_percent = 0;  // as in CurvePoint
  double refused_percent = 0;
  int orders = 0;
  int returns = 0;
};

struct PoolRehearsal {
  PoolCost own;
  PoolCost kubernetes;
  // Has just the boxes that each second's rate fills completely, and orders each one boot ahead.
  PoolCost clairvoyant;
};

// `options.nodes` boxes are permanent. An error when the load cannot move the number of boxes.
Result<PoolRehearsal> RehearsePool(const RehearsalOptions& options, const PoolRehearsalOptions& pool);

}  // namespace hs::sim
