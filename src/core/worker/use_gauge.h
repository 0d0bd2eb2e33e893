// Turns a box's measurements into the BoxUse of its report.
//
// It averages the CPU, learns each replica's usual size, and notes whether the box has stayed tight. Every
// change of a report is flooded, so the published value changes only where that could change a decision. A
// replica's new peak is published at once, and so is whether it computes.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "core/model/document.h"
#include "core/model/member.h"
#include "core/model/use.h"
#include "core/worker/computing_watch.h"
#include "core/worker/usual_size.h"

namespace hs {

class UseGauge {
 public:
  // Returns whether published() has changed. A sample that is not measured is ignored. `statuses` are the
  // box's replicas, and `services` are sorted by name.
  bool Step(Time now, const BoxUse& sample, const Capacity& capacity,
            const std::vector<ReplicaStatus>& statuses, const std::vector<DesiredService>& services);

  const BoxUse& published() const { return published_; }

 private:
  struct Replica {
    std::optional<UsualSize> usual;  // unset until the replica has been healthy
    bool is_adopted = false;         // It already ran at the first measurement.
    double cpu_millicores = 0;
    ComputingWatch computing;
    std::uint64_t highest_bytes = 1;
    std::uint64_t published_max_bytes = 0;  // since the last refresh
  };
  std::vector<ReplicaUse> FollowReplicas(Time now, const BoxUse& sample, const Capacity& capacity,
                                         const std::vector<ReplicaStatus>& statuses,
                                         const std::vector<DesiredService>& services);
  void FollowCpu(Time now, const BoxUse& sample, const Capacity& capacity, BoxUse& use);
  bool HasMemoryChanged(const BoxUse& use) const;
  bool HasComputingChanged(const BoxUse& use) const;
  bool HasCpuChanged(const BoxUse& use, const Capacity& capacity) const;

  std::map<ReplicaId, Replica> replicas_;
  BoxUse published_;
  Time began_{}, sampled_at_{}, published_at_{}, refreshed_at_{};
  double system_cpu_millicores_ = 0;  // the mean of what belongs to no replica
  double recent_cpu_millicores_ = 0;  // the whole box's mean of a few seconds
  Time memory_tight_since_ = kNever;
  Time cpu_tight_since_ = kNever;
};

}  // namespace hs
