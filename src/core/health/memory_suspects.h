// Distinguishes a workload that leaks memory from one that merely allocated the last free bytes.
//
// It remembers how each workload's memory has grown, and which services were killed to free memory.
// docs/internals/MEMORY.md has the rules.
//
// Invariants:
//  1. A suspected leak never shifts an eviction to a workload with a higher priority.
//  2. A suspected leak never shifts an eviction from a stateless workload to one that stores data.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "core/health/memory_sample.h"
#include "core/model/remedy.h"

namespace hs {

// A workload's memory use counts as stable once it has not grown for this long. This is also the length of
// the start-up period, in which growth is not suspected as a leak.
inline constexpr Duration kMemorySettlesAfter = 3s;

class MemorySuspects {
 public:
  // Records the sample, and returns whether a workload's memory has reached a new peak. The functions below
  // accept only workloads of the last sample.
  bool RecordSample(Time now, const MemorySample& sample);
  // Records the box's total memory use as an upper bound for each workload. This is used while memory is
  // plentiful and workloads are not measured.
  void RecordBound(Time now, std::uint64_t used_bytes);
  void RecordKill(Time now, const MemoryUser& user);

  // Returns the stable part of the workload's memory use: all of it if the workload has stopped growing, and
  // otherwise its use minus DemandBytes().
  std::uint64_t SettledBytes(Time now, const MemoryUser& user) const;
  // Returns the workload's memory use minus the lowest level at which that use was ever stable. Returns the
  // whole use if it was never stable.
  std::uint64_t DemandBytes(const MemoryUser& user) const;
  // Returns how many bytes the workload `holder` is suspected of having leaked. `grower` is the workload that
  // would otherwise be evicted, but may merely have taken the last free memory. If the result is at least
  // DemandBytes(grower), `holder` may be evicted instead.
  std::uint64_t BlamedBytes(Time now, const MemoryUser& holder, const MemoryUser& grower) const;
  // Returns whether a replica of the same service was recently killed to free memory. If memory is short
  // again, that kill evidently did not help.
  bool WasKilledInVain(Time now, const MemoryUser& user) const;

 private:
  struct Run {
    Time started{};
    std::uint64_t peak_bytes = 0;
    Time peak_at = kNever;  // When the workload's memory peaked. It is kNever before the first measurement.
    // An upper bound on the workload's smallest memory use after start-up.
    std::optional<std::uint64_t> least_bytes{};
    // The smallest memory use at which the workload has been stable.
    std::optional<std::uint64_t> settled_bytes{};

    bool IsSettled(Time now) const { return peak_at != kNever && now - peak_at >= kMemorySettlesAfter; }
  };
  struct KernelKills {
    std::uint32_t count = 0;
    Time seen_at{};
  };

  void CountKernelKills(Time now, const MemorySample& sample);

  std::map<std::uint64_t, Run> runs_;    // The memory history of each replica, command or task.
  std::map<std::string, Remedy> kills_;  // The recent out-of-memory kills of each service.
  std::map<ReplicaId, KernelKills> kernel_kills_;
  std::uint64_t outside_bytes_ = 0;  // The size of the largest process outside the cluster.
};

}  // namespace hs
