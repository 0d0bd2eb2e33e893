// Finds a new version that fails nearly every request from its first one on. The evidence is a number of
// requests, however long they take to arrive. docs/internals/VERSIONS.md has the rules.
#pragma once

#include <cstdint>
#include <optional>

#include "core/model/notes.h"
#include "core/placement/version_scene.h"

namespace hs {

class TotalFailure {
 public:
  // `began` is the rollout's start. `carried` is the number of failed requests that earlier controllers
  // counted.
  TotalFailure(Time began, Time now, std::uint32_t carried)
      : from_(began), resumed_at_(now), carried_(carried) {}

  struct Outcome {
    bool fails = false;  // Requests have failed or wait, and that counts against the new version.
    std::optional<WorseAnswers> worse{};
  };
  // Checks whether the new version has failed nearly all its requests so far, and stores the check's state in
  // `note`. `beside_old` is true while old replicas still serve. Errors before `excused_until` may be due to
  // a slow start, and are not enough for a verdict. Counting begins anew while `disturbed_at` is now.
  Outcome Step(const VersionScene& scene, bool beside_old, Time excused_until, Time disturbed_at,
               WatchedVersion& note);

 private:
  Time from_;  // Only responses after this time are evaluated.
  Time resumed_at_;
  std::uint32_t carried_;
  bool after_outage_ = false;  // Counting was restarted by an outage of a dependency, or by overload.
};

}  // namespace hs
