// One stack with `x-singleton: fence` that is deployed, changed and removed, and its checker.
//
// This file carries out the fences of each Box, and plays the shims.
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
  FencedService(World& world, Ledger& ledger, EtcdCluster& etcd, Prng prng);

  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  void Schedule(Time end);
  // Checks rule 2 through `host`, and removes the stack.
  void Settle(HostIndex host, Duration limit);
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct BoxPart {
    Time until{};                           // the shims' file
    std::map<std::uint32_t, Time> watched;  // by pid: when its shim reads that again
  };

  void EachLook();
  void Act(Time end);
  // Returns how many replicas run on.
  std::size_t EndExpired(HostIndex host);
  void Write(HostIndex host, bool deploys);
  void Report(const std::string& what);
  std::string WhyUnwell(HostIndex host) const;

  World& world_;
  Ledger& ledger_;
  EtcdCluster& etcd_;
  Prng prng_;
  std::vector<BoxPart> boxes_;
  double lost_answers_ = 0;
  std::uint64_t version_ = 0;
  std::size_t running_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
