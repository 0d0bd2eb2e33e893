// A service that leaks beside a larger database, and a process outside the cluster that fills a box.
//
// The checker asks:
//  1. Only work that leaks, has a lower priority or is above its service's minimum is evicted. So may be an
//     additional replica that does not fit beside a process outside the cluster.
//  2. No box runs out of memory while its agent runs.
//  3. Without the agent the kernel kills a surplus replica or the leak, by the scores that the agent has left.
//  4. A process outside the cluster is named.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/load/memory_model.h"

namespace hs::sim {

class Leaks : public Watcher {
 public:
  // On boxes of this size, and up to a fifth more, the database is larger than the leak can get.
  static constexpr std::uint64_t kBoxBytes = 1000 << 20;

  // `counts`: what was exercised, by name.
  Leaks(World& world, Ledger& ledger, MemoryModel& model, Prng prng,
        std::map<std::string, std::uint64_t>& counts);

  // Runs the world: deploys the stack, and lets it leak on one box until its first eviction.
  void Drill();
  void Schedule(Time end);
  // Ends all leaks, and removes the stack through `host`.
  void Settle(HostIndex host);

  void OnEffect(Time now, const Host& host, const BoxOutput& output) override;
  const std::vector<std::string>& violations() const { return violations_; }

 private:
  struct HostMemory {
    std::uint32_t life = 0;         // of its agent
    std::uint64_t large_run = 0;    // the newest run of the database or of another large replica
    Duration watched{};             // by that agent, since that run's start
    Duration awake{};               // the same without a break
    std::uint64_t leaks_bytes = 0;  // in each tick; 0: it does not leak
    std::uint64_t leaked_bytes = 0;
    Time outside_until{};  // a process outside the cluster takes what is left
    std::uint64_t outside_bytes = 0;
    std::map<std::string, int> replicas_before_outside;  // by service
    Duration outside_watched{};
    std::set<ReplicaId> surplus;  // when the agent last gave the kernel its scores
  };

  Documents DocumentsOn(HostIndex host) const;
  void Tick();
  void Grow(const Host& host, HostMemory& memory);
  void CheckOutsideNamed(const Host& host, HostMemory& memory);
  bool IsAddedBesideOutside(const Host& host, const MemoryUser& victim);
  void CheckKill(const Host& host, HostMemory& memory, const MemoryUser& victim, const std::string& by);

  World& world_;
  Ledger& ledger_;
  MemoryModel& model_;
  Prng prng_;
  std::map<std::string, std::uint64_t>& counts_;
  const bool reserves_;  // the database
  std::map<HostIndex, HostMemory> boxes_;
  bool settled_ = false;
  std::vector<std::string> violations_;
};

}  // namespace hs::sim
