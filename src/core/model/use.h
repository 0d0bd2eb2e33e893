// What boxes and replicas really use, and what is remembered of it for each service. Plain values.
//
// Memory means anonymous, shared and swapped memory. Cache that the kernel can drop never counts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "core/model/workload.h"

namespace hs {

// No amount of memory is larger, so sums of them do not overflow.
inline constexpr std::uint64_t kMemoryBytesMax = std::uint64_t{1} << 48;

struct ReplicaUse {
  ReplicaId id;
  Resources now = {};
  // The size at which the replica has rested longest (core/worker/use_gauge.h). It is 0 while the replica
  // still grows after its first start.
  std::uint64_t usual_bytes = 0;
  bool is_computing = false;  // as core/worker/computing_watch.h says
  friend bool operator==(const ReplicaUse&, const ReplicaUse&) = default;
};

// Returns `cores` as a share of what one thread of a replica can use.
inline double ShareOfThread(double cores, const Limits& limits) {
  return limits.cpu_millicores == 0 ? cores : cores / std::min(1.0, limits.cpu_millicores / 1000.0);
}

// One measurement of a box. In UseMeasured the CPU values are those of the last second, and the caller leaves
// `usual_bytes` and all flags unset. In a NodeReport the CPU values are means of about a minute.
struct BoxUse {
  std::uint64_t memory_total_bytes = 0;  // 0: the box was not measured, and no other field counts
  std::uint64_t memory_available_bytes = 0;
  std::uint64_t swap_free_bytes = 0;
  std::optional<std::uint64_t> disk_free_bytes = {};  // on the disk of the data directory
  std::optional<std::uint32_t> cpu_millicores = {};   // of everything on the box
  // The use has stayed above kTightPermille for long enough to justify a move.
  bool is_memory_tight = false;
  bool is_cpu_tight = false;
  std::vector<ReplicaUse> replicas = {};  // The list is sorted by id.

  bool IsMeasured() const { return memory_total_bytes > 0; }
  // Returns null if the replica was not measured.
  const ReplicaUse* Find(ReplicaId id) const {
    const auto found = std::ranges::lower_bound(replicas, id, {}, &ReplicaUse::id);
    return found == replicas.end() || found->id != id ? nullptr : &*found;
  }
  friend bool operator==(const BoxUse&, const BoxUse&) = default;
};

// A box is tight from this share of its memory or CPU.
inline constexpr std::uint64_t kTightPermille = 850;

// Returns the free memory below which a box is short of memory, and evicts work that grows.
inline std::uint64_t MemoryFloorOf(std::uint64_t total_bytes) {
  return std::min(total_bytes / 4, std::clamp<std::uint64_t>(total_bytes / 16, 24 << 20, 512 << 20));
}

// What one replica of a service was seen to use. core/model/estimate.h has the rule.
struct UseHistory {
  std::int64_t day = 0;           // the last day with a measurement, counted in UTC from 1970
  Resources peak = {};            // the highest use on that day
  Resources earlier = {};         // what remains of the peaks of earlier days
  std::uint64_t usual_bytes = 0;  // 0: no replica has finished growing yet
  SpecHash version = {};          // the version for which `usual_bytes` is confirmed
  friend bool operator==(const UseHistory&, const UseHistory&) = default;
};

}  // namespace hs
