// Compares a new version with the old one on the requests that both answer in the same seconds.
#pragma once

#include <optional>
#include <vector>

#include "core/placement/version_evidence.h"
#include "core/placement/version_scene.h"

namespace hs {

class SideBySide {
 public:
  // Only samples after `from` count. `usual_errors` is the old version's error rate before the rollout.
  SideBySide(SpecHash old, Time from, double usual_errors)
      : old_(old), from_(from), sliced_until_(from), usual_errors_(usual_errors) {}

  struct Outcome {
    Proportion fresh, old;  // the errors of the new and the old version so far
    bool slow = false;      // the first new replica is slow now, perhaps since its cache is cold
    std::optional<WorseAnswers> worse{};
  };
  // The threshold for a slow response normally comes from the old replicas' current latencies. If they have
  // no recent requests, the latency bucket `old_slow_class` and those above it count as slow.
  Outcome Step(const VersionScene& scene, std::size_t old_slow_class);

 private:
  AnswerCounts OldAnswers(const VersionScene& scene, Time from, Time to = kNever) const;
  VersionSlice SliceUntil(const VersionScene& scene, Time end) const;
  bool HaveOnlyMoved(Proportion fresh, Proportion old) const;
  void CompareTimes(const VersionScene& scene, std::size_t old_slow_class, Outcome& outcome) const;

  SpecHash old_;
  Time from_, sliced_until_;
  double usual_errors_;
  std::vector<VersionSlice> slices_;  // the completed time slices, oldest first
};

}  // namespace hs
