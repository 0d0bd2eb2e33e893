// One stack with `x-singleton: fence` that is deployed, changed and removed, the etcd that it needs, and their checker.
//
// Each agent runs the real life cycle and lease. This file is to them what runtime/engines and the shim are on a real box.
// Beside the world's faults, answers of etcd are lost or late, and members lose their data.
//
//  1. Two replicas never run at once.
//  2. Two generations of etcd are never both able to decide.
//  3. After the faults, and after a person has removed the boxes that are gone, three members serve and the replica runs.
//  4. After the stack is removed, no box has a member.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/etcd_model.h"

namespace hs::sim {

class FencedService {
 public:
  // `counts`: what was exercised, by name.
  FencedService(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Three boxes or more, in one region.
  static bool Suits(const World& world);
  void Schedule(Time end);
  // Checks 3 and 4 through `host`.
  void Settle(HostIndex host, Duration limit);
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct AgentPart {
    std::uint32_t life = 0;
    std::optional<LifeCycle> cycle;
    std::optional<FenceLease> lease;
    EngineFacts facts;
    std::optional<EngineListing> listed;
    std::vector<EngineStatus> told;
    bool writing = false;
  };
  struct BoxPart {
    AgentPart agent;
    Time until{};                           // the shims' file
    std::map<std::uint32_t, Time> watched;  // by pid: when its shim reads that again
  };

  void EachLook();
  void Govern(HostIndex host);
  void Lease(HostIndex host);
  // Returns how many replicas run on.
  std::size_t EndExpired(HostIndex host);
  void Write(HostIndex host, bool deploys);
  void Report(const std::string& what);
  std::string WhyUnwell(HostIndex host) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  EngineRules rules_ = kEtcdRules;
  EtcdModel etcd_;
  std::vector<BoxPart> boxes_;
  std::set<NodeId> ids_;  // that any box has had
  double lost_answers_ = 0;
  std::uint64_t looks_ = 0;
  std::uint64_t version_ = 0;
  std::size_t running_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
