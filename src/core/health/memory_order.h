// In which order work gives way on a box that is short of memory: by the agent's hand, and by the kernel's.
//
// Pure functions. docs/internals/MEMORY.md argues for the terms.
#pragma once

#include <cstdint>
#include <vector>

#include "core/health/memory_sample.h"

namespace hs {

struct EvictionCandidate {
  const MemoryUser* user = nullptr;
  std::uint64_t excess_bytes = 0;  // above what it may keep; above 0
  bool grows = false;              // at least half as much as the fastest
};

// The lowest priority whose end helps; in it work that grows; of that the furthest above. Null: no end helps.
// A priority helps if some of its work grows, or if its excess adds up to `floor_bytes`.
const EvictionCandidate* FirstToEvict(const std::vector<EvictionCandidate>& candidates,
                                      std::uint64_t floor_bytes);

// For oom_score_adj (proc(5)), from 1 to 1000. The kernel adds a process's share of the memory in thousandths, and kills the
// highest sum. This subtracts the reservation from that share, and nine tenths of the rest if the work is `settled`.
int KernelScore(const MemoryUser& user, bool settled, std::uint64_t total_bytes);

// The same while `outside` takes the memory, from -900 to 0: the work's sum is at most half of that process's.
int KernelScoreBeside(const MemoryUser& user, const OutsideProcess& outside, std::uint64_t total_bytes);

}  // namespace hs
