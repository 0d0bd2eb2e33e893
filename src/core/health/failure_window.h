// Decides whether a stream of requests has a lasting share of failures. docs/internals/FAILING.md has the rule.
//
// The observed period grows until it contains enough failures, so the rule works at any request rate.
#pragma once

#include <deque>
#include <optional>

#include "base/time.h"

namespace hs {

// A service stops counting as failing when no request has failed for this long. At 0.05 requests/s, that is 9
// requests.
inline constexpr Duration kFailureForgotten = 3min;

class FailureWindow {
 public:
  struct Span {
    Time since{};
    double requests = 0;
    double failed = 0;
  };

  // Records a number of requests, and of failures. A failure may belong to a request that was recorded earlier.
  void Record(Time now, double requests, double failed);
  // Returns the shortest period whose failed requests show a sustained failure. Returns nothing if there is
  // no such period, or if later requests show a recovery.
  std::optional<Span> Evaluate(Time now);
  bool HasRecentFailure(Time now) const { return failed_at_ && now - *failed_at_ < kFailureForgotten; }

 private:
  std::optional<Span> FindProof(Time last) const;
  bool HasRecovered(Time now, const Span& proof) const;
  Span Sum(Time from, Time to) const;

  std::deque<Span> buckets_;  // The request counts in buckets of 5 s, oldest first.
  std::optional<Time> failed_at_;
  std::optional<Span> proof_;
  Time recovered_at_ = kNever;
};

}  // namespace hs
