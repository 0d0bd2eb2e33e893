// Decides whether a service hangs: requests wait at its replicas, and none responds.
//
// A silence begins with the first request that waits after a response. Requests that are known to last are left out.
// Long polls over plain TCP, and those of a kind that is not known yet, cause silences too. So the detector learns how
// long a service's silences usually are. docs/internals/FAILING.md has the rule.
#pragma once

#include <map>
#include <optional>

#include "core/health/failure_window.h"
#include "core/model/answers.h"

namespace hs {

// Returns whether the replica responded to any of these requests, with whatever status.
inline bool HasResponses(const AnswerCounts& counts) {
  return counts.requests > counts.errors + counts.abandoned || counts.timed != AnswerCounts{}.timed;
}

class HangDetector {
 public:
  void Record(Time now, const ReplicaSample& sample);
  // Records clients that the doors saw leave. Their requests may go on waiting at the replicas.
  void RecordDepartures(double clients);
  // If the service hangs, returns the period without responses and its count of unanswered requests.
  std::optional<FailureWindow::Span> Evaluate(Time now);
  // These count the requests at all replicas of the service. Those that are known to last do not count as waiting.
  double CountWaiting(Time now);
  double CountOverdue() const;
  bool IsSilent() const { return silence_.has_value(); }
  bool JustifiesRestart() const { return silence_ && silence_->justifies_restart; }
  // Returns whether the service holds requests that are known to last, and none that is overdue. Clients that
  // leave then leave long polls.
  bool HoldsOnlyPolls(Time now) const;
  // Guesses the same without a known kind of request. Two conditions must hold: clients wait long before they
  // disconnect, and the first request was abandoned within the service's first minute or first 10 responses.
  bool HasAbandonedPolls() const { return !began_well_ && HasPatientClients(); }

 private:
  struct Waiting {
    Time at;
    std::uint32_t requests = 0;  // without `lasting`
    std::uint32_t lasting = 0, overdue = 0;
  };
  struct Silence {
    Time since;
    Time lost_at;
    double lost = 0;           // requests that waited and then failed
    double left = 0;           // clients that the doors saw leave; `lost` may count them too
    double waiting_first = 0;  // The peak number of waiting requests in the first 5 s without a response.
    double waiting_most = 0;
    Time grew_at{};
    bool alive = false;  // The last probe of a replica was answered.
    bool crowded = false;
    bool hangs = false, justifies_restart = false;
  };
  bool HasPatientClients() const;

  std::map<ReplicaId, Waiting> waiting_;
  std::optional<Silence> silence_;
  std::optional<Time> lasting_at_;  // when a request that is known to last was last seen
  Time first_response_at_ = kNever;
  std::uint64_t early_responses_ = 0;  // Counts the responses before a client first abandoned a request.
  bool has_abandoned_ = false;
  bool began_well_ = false;
  // How long the service normally goes without responding: the longest recent gap between responses that was
  // not classified as a hang.
  Duration usual_{};
  Time usual_at_{};
  // Decaying sums of the time waited and of the requests that failed after waiting. Their ratio is the mean
  // wait of such a request, by Little's law.
  double waited_s_ = 0, lost_ = 0;
  Time decayed_at_{};
};

}  // namespace hs
