// A storm on a service whose replicas share a database, as a part of a seed. It has a world of its own, with a pool.
//
// The checker knows the database's capacity, and demands:
//  1. The replicas that bring no answers go within a minute, enough of them stay, and every box names the database.
//  2. The replica count stays low, also after the controller's agent was killed, and the pool orders nothing.
//  3. When the database has grown, the pool orders boxes and the load is served.
#pragma once

#include "sim/swarm/swarm.h"
#include "sim/world.h"

namespace hs::sim {

// `like`: the seed's tunables, network and zones. Adds its violations, counts, events and digest to `result`.
void RunBottleneckSeed(WorldOptions like, const SwarmOptions& options, Prng prng, SwarmResult& result);

}  // namespace hs::sim
