// Boxes that shut down in order and boot again, a stack whose services depend on each other, and the checker of both.
//
//  1. On a box that shuts down, no serving replica gets its signal while one of its callers runs there.
//  2. The agent ends with no process left, and within a bounded time.
//  3. After the boot the box is not marked as shutting down.
//  4. When the stack is removed, no replica gets its signal while one of its callers runs on any box.
//
// That the box takes work again is part of convergence, which asks for an even spread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/checkers.h"

namespace hs::sim {

class Reboots : public Watcher {
 public:
  // Watches the world from now on. `counts`: what was exercised, by name.
  Reboots(World& world, Ledger& ledger, Prng prng, std::map<std::string, std::uint64_t>& counts);

  void Schedule(Time end);
  // Runs the world until every box is back. Reboots one first, if the faults have let none get that far.
  void Settle();
  // In a converged world of one region. Runs it until it has converged again.
  void RemoveStack(Duration limit);

  void OnOutput(Time now, const Host& host, const Output& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct Asked {
    std::uint32_t life = 0;         // of the agent
    std::set<ReplicaId> serving{};  // at that time, and not on their way out
  };

  void Begin(HostIndex index);
  void CheckOrder(const Host& host, ReplicaId id);
  void CheckRemoval(const Host& host, ReplicaId id);
  void PowerCycle(const Host& host);
  bool IsUnderWay(const Host& host) const;

  World& world_;
  Ledger& ledger_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  std::map<HostIndex, Asked> asked_;
  std::size_t off_ = 0;
  bool removed_ = false;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
