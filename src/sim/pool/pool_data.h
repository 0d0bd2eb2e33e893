// The data on the boxes of a pool: volumes as their replicas start, and a model of objects with one copy.
//
// A box that has a place among the holders of objects states that it holds one, and then stores it. Drained, it gives it to the
// first host, and states that it holds none. It checks that a pool that keeps no data gets none.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/world.h"

namespace hs::sim {

class PoolData : public Watcher {
 public:
  // The pool's hosts are those from `first` on.
  PoolData(World& world, HostIndex first, bool keeps_data, Prng prng,
           std::map<std::string, std::uint64_t>& counts);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;

  // What only this host has; empty: nothing.
  std::string OnlyCopyOn(HostIndex host) const;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  void EachSecond();
  void KeepObjects(const Host& host);
  void Got(const Host& host, const std::string& what);

  World& world_;
  const HostIndex first_;
  const bool keeps_data_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::set<std::pair<NodeId, std::string>> volumes_;  // that were written
  std::set<NodeId> with_object_;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
