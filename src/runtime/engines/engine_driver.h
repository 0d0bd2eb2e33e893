// What is particular to one governed engine: its program, its files, and how its members are asked.
//
// engine_host.h calls the driver, one call at a time, off the agent's loop. A call may block for a few
// seconds. Destroying a driver leaves its member running, and the next driver adopts it.
#pragma once

#include <optional>
#include <vector>

#include "core/engines/life_cycle.h"

namespace hs {

class EngineDriver {
 public:
  struct Seen {
    EngineStatus status;                  // without `engine` and `knows`
    std::optional<EngineListing> listed;  // of an exclusive engine, where this node decides
    std::vector<Decision> decisions;
  };

  virtual ~EngineDriver() = default;

  // FollowEngine of core/box/contract.h. core/box/box_engines.h says how often it is called.
  virtual Seen Follow(const EngineFacts& facts, const std::optional<EngineChange>& change) = 0;
  // The box leaves the cluster: stops the member, and removes all that the driver made.
  virtual void Leave() = 0;
};

}  // namespace hs
