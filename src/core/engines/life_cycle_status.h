// Whether a governed engine serves, on which boxes, and what a person can do if not. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/engines/life_cycle.h"

namespace hs {

struct EngineHealth {
  struct Place {
    NodeId box;
    std::string name;
    bool votes = true;
    bool serves = false;
    std::string why;  // it does not serve
  };
  bool needed = false;
  bool absent = true;            // no generation is bootstrapped, open or ending: nothing can decide
  std::uint64_t generation = 0;  // that is open; 0: none
  std::vector<Place> members;
  bool serves = false;  // an exclusive engine: a majority of its voters do; another: one member does
  std::string why;      // it is needed and does not serve, with the remedy; else empty
  std::string warning;  // it serves with too few members, or only another region can tell; else empty
};

// The box is present, and its status does not come here.
bool IsInAnotherRegion(const EngineFacts& facts, NodeId box);

EngineHealth HealthOfEngine(const EngineRules& rules, const EngineFacts& facts);

// Whether an exclusive engine would still have its majority without these boxes.
bool KeepsMajority(const EngineHealth& health, const std::vector<NodeId>& lost);

// Whether the member on a drained box is about to be replaced, so that the box should stay on for that.
bool IsMemberMoving(const EngineRules& rules, const EngineFacts& facts, NodeId box);

}  // namespace hs
