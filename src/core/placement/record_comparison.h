// Compares a new version with the stored request statistics of the old one, once no old replica serves beside
// it.
//
// Without old replicas to compare with, a dependency's outage looks like a bad version. So a version must be
// worse in six consecutive periods, while its dependencies are healthy. One faulty replica, higher load, or
// additional failing requests do not count against it.
#pragma once

#include <optional>

#include "core/model/notes.h"
#include "core/placement/version_scene.h"

namespace hs {

class RecordComparison {
 public:
  // Returns evidence if the new version performs worse than the old version's statistics in `record`.
  // `first_at` is when the new version began to serve. Responses until `disturbed_at` do not count. While
  // `in_rollout`, the version's whole life is compared besides the recent time windows.
  std::optional<WorseAnswers> Step(const VersionScene& scene, const WatchedVersion& record, Time first_at,
                                   Time disturbed_at, bool in_rollout);
  // Detects a new version that fails many requests, though not all. Returns evidence if it has failed at
  // least a quarter of its requests since `first_at`, while the old version rarely failed.
  static std::optional<WorseAnswers> FindPartialFailure(const VersionScene& scene,
                                                        const WatchedVersion& record, Time first_at,
                                                        Time disturbed_at);
  // Returns whether the new version has been no worse than `record` for a minute, on enough requests.
  static bool HasRecovered(const VersionScene& scene, const WatchedVersion& record);

 private:
  std::optional<WorseAnswers> Look(const VersionScene& scene, const WatchedVersion& record, Time from,
                                   bool from_the_start) const;

  double served_s_ = 0;  // the new version's successful requests a second when it last was healthy
};

}  // namespace hs
