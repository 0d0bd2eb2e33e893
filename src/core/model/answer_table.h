// Stores the request statistics (samples) of replicas that a node has measured or received, by arrival time.
//
// Samples are stored individually for 30 s, then summed over spans of 10 s, and dropped after 10 minutes. Old
// samples are removed only when a report arrives, so an idle node has no work.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "core/model/answers.h"
#include "core/model/first_answers.h"

namespace hs {

inline constexpr Duration kAnswersExact = 30s;
inline constexpr Duration kAnswersKept = 10min;

struct AnswerHistory {
  struct Entry {
    Time at;
    AnswerCounts counts;
    // The number of requests that were waiting for response headers. An entry that sums several samples takes
    // this value from the last sample in which the replica sent a response.
    std::uint32_t waiting = 0;
    bool crowded = false;
    Liveness liveness = Liveness::kUnknown;
    std::vector<KindTimes> kinds{};  // An entry that sums several samples has none.
  };
  std::string service;
  SpecHash spec;
  Time first_at;
  // The replica's samples, oldest first. `exact` stores the recent samples individually, and is never empty.
  // `merged` stores the older samples, summed over spans of 10 s.
  std::deque<Entry> merged, exact;
  FirstAnswers start{};

  // Sums the samples that arrived in (`from`, `to`].
  AnswerCounts Sum(Time from, Time to = kNever) const;
  // Adds the times of the individual samples after `from` to `kinds`.
  void SumKinds(Time from, std::map<std::uint32_t, AnswerCounts>& kinds) const;
  // Returns a lower bound on the number of requests that have waited for `age` or longer at the newest
  // sample.
  std::uint32_t Overdue(Duration age) const;
  // Returns whether the waiting requests may be long polls, and so do not indicate a hang. `polls` is the
  // expected number of long polls, as seen earlier or at other replicas. Returns false if the replica does
  // not answer its box's probe.
  bool MayWaitForPolls(std::uint32_t polls) const;
};

class AnswerTable {
 public:
  void Take(Time now, const AnswerReport& report);

  // Returns null if no sample of the replica is stored.
  const AnswerHistory* Find(ReplicaId replica) const;
  // Sums the samples of all replicas of a version, including those that are gone.
  AnswerCounts Sum(SpecHash version, Time from, Time to = kNever) const;
  const std::map<ReplicaId, AnswerHistory>& all() const { return replicas_; }

 private:
  std::map<ReplicaId, AnswerHistory> replicas_;
  Time swept_at_{};
};

}  // namespace hs
