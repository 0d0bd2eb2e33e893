// Runs a MemoryGuard for the machine and for each memory-limited cgroup, and decides when memory use is
// measured.
//
// Invariant: at most one measurement of the replicas' memory is in progress. Total memory use is still read
// meanwhile.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/box/turn.h"

namespace hs {

class BoxMemory {
 public:
  // Call this when a replica has started.
  void Wake(Time now);
  Time NextDeadline() const { return due_; }
  void Step(const Turn& turn);
  void LevelsRead(const Turn& turn, const MemoryLevelsRead& read);
  void Measured(const Turn& turn, const WorkMemoryMeasured& measured);

  const std::vector<Condition>& troubles() const { return troubles_; }
  const std::set<ReplicaId>& surplus() const { return surplus_; }

 private:
  std::map<std::string, MemoryGuard> guards_;
  // The memory use of each cgroup when the last measurement of replicas began.
  std::map<std::string, MemoryLevel> levels_;
  // The process id and priority of each replica and one-off command.
  std::vector<std::pair<std::uint64_t, std::uint32_t>> known_;
  std::set<ReplicaId> surplus_;  // This box's replicas above a minimum, at the last measurement.
  Time surplus_due_{};           // when to look for a change of `surplus_`
  std::vector<Condition> troubles_;
  Time due_ = kNever;
  bool measures_ = false;
  Time rests_until_{};  // No measurement starts before this time, which limits the CPU spent on measuring.
};

}  // namespace hs
