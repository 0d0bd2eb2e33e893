// The repository with the backups of a simulated cluster's configuration, and their checker.
//
//  1. A box makes one backup at a time.
//  2. No saved secret is still sealed with the cluster's key.
//  3. After the faults, the newest backup has the current revision of every stack, and the state says so.
//  4. A cluster that does not change makes no further backups.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "sim/checkers.h"
#include "sim/world.h"

namespace hs::sim {

class ClusterBackups : public Watcher {
 public:
  ClusterBackups(World& world, Ledger& ledger, Prng prng);

  // The store is slow, fails and loses answers until Settle.
  void Schedule(Time end);
  void Settle(Duration limit);

  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  void Order();
  bool IsUpToDate() const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  Time faults_end_{};
  std::map<HostIndex, std::uint64_t> busy_;  // the life of each agent whose task is in progress
  std::shared_ptr<const SavedCluster> newest_;
  std::size_t saves_ = 0;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
