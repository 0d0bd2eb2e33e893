// One stack with `x-singleton: fence` that is deployed, changed and removed, and its checker.
//
// Each agent runs the real lease. This file is to it what runtime/engines/fence_host.h and the shim are on a real box.
// Beside the world's faults, answers of etcd are lost or late.
//
//  1. Two replicas never run at once.
//  2. After the faults etcd is whole, and the replica runs.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/engines/etcd_cluster.h"

namespace hs::sim {

class FencedService : public Watcher {
 public:
  // `counts`: what was exercised, by name.
  FencedService(World& world, Ledger& ledger, EtcdCluster& etcd, Prng prng,
                std::map<std::string, std::uint64_t>& counts);

  void OnResumed(Time /*now*/, const Host& host) override { Lease(host.index); }

  void Schedule(Time end);
  // Checks rule 2 through `host`, and removes the stack.
  void Settle(HostIndex host, Duration limit);
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct AgentPart {
    std::uint32_t life = 0;
    std::optional<FenceLease> lease;
  };
  struct BoxPart {
    AgentPart agent;
    Time until{};                           // the shims' file
    std::map<std::uint32_t, Time> watched;  // by pid: when its shim reads that again
  };

  void EachLook();
  void Act(Time end);
  void Lease(HostIndex host);
  // Returns how many replicas run on.
  std::size_t EndExpired(HostIndex host);
  void Write(HostIndex host, bool deploys);
  void Report(const std::string& what);
  std::string WhyUnwell(HostIndex host) const;

  World& world_;
  Ledger& ledger_;
  EtcdCluster& etcd_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::vector<BoxPart> boxes_;
  double lost_answers_ = 0;
  std::uint64_t version_ = 0;
  std::size_t running_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
