// Runs the real life cycle of governed engines on every agent, as runtime/engines/engine_host.h does on a real box.
//
// An agent reports the statuses of all its engines in one input, so all engines of a world share one EngineHosts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/engines/life_cycle.h"
#include "sim/world.h"

namespace hs::sim {

class EngineHosts : public Watcher {
 public:
  struct Seen {
    EngineStatus status;
    std::optional<EngineListing> listed;
  };
  // Does the duty of one box, and carries out the change.
  using Driver = std::function<Seen(HostIndex, const EngineFacts&, const std::optional<EngineChange>&)>;

  // `counts`: what was exercised, by name.
  EngineHosts(World& world, std::map<std::string, std::uint64_t>& counts) : world_(world), counts_(counts) {}

  // From now on each agent has a round of this engine every `pause`.
  void Add(const EngineRules& rules, Duration pause, Driver driver);
  // As of the agent's last round; empty before its first.
  const EngineFacts& FactsOf(Engine engine, HostIndex host) const;

  void OnStarted(Time now, const Host& host) override;
  void OnResumed(Time now, const Host& host) override;

 private:
  struct AgentPart {
    LifeCycle cycle;
    EngineFacts facts{};
    std::optional<EngineListing> listed{};
    std::optional<EngineStatus> status{};
    bool writing = false;
  };
  struct Governed {
    EngineRules rules;
    Duration pause;
    Driver driver;
    std::vector<AgentPart> agents;
  };

  void EachRound(Governed& engine, HostIndex host);
  void Govern(Governed& engine, HostIndex host);

  World& world_;
  std::map<std::string, std::uint64_t>& counts_;
  std::map<Engine, Governed> engines_;
};

}  // namespace hs::sim
