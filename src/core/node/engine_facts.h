// Gathers what the life cycle of a governed engine reads (core/engines/life_cycle.h) from a node's view. Pure functions.
#pragma once

#include "core/engines/life_cycle.h"
#include "core/engines/life_cycle_standing.h"
#include "core/node/view.h"

namespace hs {

EngineFacts FactsOf(Engine engine, const NodeView& view);

// Whether etcd has a majority, and on which boxes.
inline EngineStanding EtcdStanding(const NodeView& view) {
  return StandingOf(kEtcdRules, FactsOf(Engine::kEtcd, view));
}

}  // namespace hs
