// One service under requests whose replicas fall sick, and its checker.
//
// A drill makes one replica fail or slow while the cluster is calm. It must get no requests within 5 s, and be replaced.
// During the faults, further replicas fall sick and a dependency fails for all. No well replica may be replaced as sick.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/checkers.h"
#include "sim/door/answers.h"

namespace hs::sim {

class SickReplicas : public Watcher {
 public:
  // `counts`: what was exercised, by name.
  SickReplicas(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  // Runs the world. `compares`: all boxes are in one region, so that each replica has peers.
  void Drill(bool compares);
  void Schedule(Time end);
  // Removes the stack through `host`.
  void Settle(HostIndex host);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  // Zero: none runs.
  ReplicaId SickenOne();
  bool Runs(ReplicaId id) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  Answers answers_;
  std::map<ReplicaId, Behaviour> sick_;
  std::set<std::string> sick_names_;
  std::map<std::string, int> well_ejected_;  // how often, by name
  Time outage_until_{};
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
