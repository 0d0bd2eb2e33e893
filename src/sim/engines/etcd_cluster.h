// The etcd that fences and mirrors share: the real life cycle over a model of its members, its faults, and its checker.
//
// Beside the world's faults, changes of its members fail, and members lose their data.
//
//  1. Two generations are never both able to decide.
//  2. After the faults, and after a person has removed the boxes that are gone, three members serve while it is needed.
//  3. When nothing needs it, no box has a member.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/checkers.h"
#include "sim/engines/etcd_model.h"

namespace hs::sim {

// Shorter than the faults last, so that members are replaced and generations end among them.
EngineRules RandomEtcdRules(Prng prng);

class EtcdCluster : public Watcher {
 public:
  EtcdCluster(World& world, Ledger& ledger, Prng prng);

  void OnStarted(Time /*now*/, const Host& host) override { ids_.insert(host.disk.node); }
  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  void Schedule(Time end);
  // Ends its faults, and removes the boxes that are gone through `host`.
  void Heal(HostIndex host);
  // What keeps rule 2 from holding, as `host` sees it; empty: it holds.
  std::string WhyNotWhole(HostIndex host) const;
  // Checks rule 3. Its users have been removed.
  void AwaitEnd(Duration limit);

  EtcdModel& model() { return model_; }
  const EngineFacts& FactsOf(HostIndex host) const { return world_.host(host).FactsOf(Engine::kEtcd); }
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  void Report(const std::string& what);

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  EtcdModel model_;
  std::set<NodeId> ids_;  // that any box has had
  double failed_changes_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
