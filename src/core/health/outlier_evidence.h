// Decides whether one replica has more errors or slower responses than its peers. Pure functions;
// docs/internals/OUTLIERS.md has the rules.
#pragma once

#include <optional>
#include <vector>

#include "core/model/answer_table.h"
#include "core/model/comparison.h"

namespace hs {

struct OutlierCase {
  Time now;
  const AnswerHistory& own;
  // The replicas of the same version that are not ejected; never null.
  std::vector<const AnswerHistory*> peers;
  const OutlierPolicy& policy;
  bool sticky = false;  // Sessions are sticky, so one client's errors all hit the same replica.
  std::vector<const AnswerHistory*> peers_elsewhere{};  // The replicas in `peers` that run on other boxes.
  Time restarted_at{};  // When the replica last restarted. Earlier responses came from another process.
};

struct OutlierEvidence {
  Symptom symptom = Symptom::kErrors;
  std::size_t slow_class = 0;  // for kSlow, the first latency bucket that counts as slow
  Proportion own, peers;
};

// Returns evidence if the replica responds worse than its peers. It examines the last 0.8 to 28 s, and any
// longer period without responses or with only errors, but nothing before `since`.
std::optional<OutlierEvidence> FindOutlier(const OutlierCase& of, Time since);
// Returns evidence if a replica that was readmitted at `since` is failing or slow again. A relapse needs less
// evidence than a first ejection.
std::optional<OutlierEvidence> FindRelapse(const OutlierCase& of, Time since, Symptom symptom);

// Returns the share of the peers' requests after `from` that showed the symptom in `evidence`.
Proportion PeersSince(const OutlierCase& of, const OutlierEvidence& evidence, Time from);

}  // namespace hs
