// A usual site in a storm, a lock or a jump of traffic, as a part of a seed. It has a model of its own, since the world has no
// single requests. storm_rules.h is its checker.
#pragma once

#include "base/prng.h"
#include "sim/swarm/swarm.h"

namespace hs::sim {

// Adds its violations, counts and digest to `result`.
void RunStormSeed(Prng prng, SwarmResult& result);

}  // namespace hs::sim
