// One stack with x-bus that is deployed and removed, the servers that it needs, and their checker.
//
// Each agent runs the real life cycle and judges its routes. A server is a flag that ends with its agent. Two servers have a
// route while each has the other in its member list and counts its box as present. Beside the world's faults, servers crash, and
// the routes of a box fail for a time.
//
//  1. After the faults two servers serve, or one on a single box. All boxes name the same reporter, and try a server that
//     serves first.
//  2. No member changes in the 30 s after that.
//  3. After the stack is removed, no box has a server.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/bus/bus.h"
#include "sim/checkers.h"

namespace hs::sim {

class BusService : public Watcher {
 public:
  // `counts`: what was exercised, by name.
  BusService(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void OnStarted(Time /*now*/, const Host& host) override { boxes_[host.index] = {}; }
  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  void Schedule(Time end);
  // Checks through `host`.
  void Settle(HostIndex host, Duration limit);
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct BoxPart {
    std::optional<BusRouteJudge> server;
    Time unrouted_until{};
  };

  const EngineFacts& FactsOf(HostIndex host) const { return world_.host(host).FactsOf(Engine::kBus); }
  EngineStatus Follow(HostIndex host);
  bool Calls(HostIndex from, HostIndex to) const;
  void Write(HostIndex host, bool deploys);
  std::string WhyUnwell(HostIndex host) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::vector<BoxPart> boxes_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
