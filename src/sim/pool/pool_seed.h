// The life of a cluster with a pool, as a part of a seed. It has a world of its own, since the models of the other features
// take the number of boxes as fixed.
//
//  1. Without faults, load that does not fit is ordered for within 5 s and served. When it ends, all machines are given back.
//  2. The load changes among the faults, people's work and an unreliable provider (provider.h, pool_data.h).
//  3. After that the load is served again. The pool is removed, and no machine is left.
#pragma once

#include "sim/swarm/swarm.h"
#include "sim/world.h"

namespace hs::sim {

// `like`: the seed's tunables, network and zones. Adds its violations, counts, events, faults and digest to `result`.
void RunPoolSeed(WorldOptions like, const SwarmOptions& options, Prng prng, SwarmResult& result);

}  // namespace hs::sim
