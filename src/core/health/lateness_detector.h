// Finds a service that has stopped responding promptly, where the evidence is too weak for a restart.
//
// It covers what core/health/hang_detector.h cannot prove: only a few clients wait, or late responses keep arriving.
// docs/internals/FAILING.md has the rule.
#pragma once

#include <optional>

#include "core/health/failure_window.h"
#include "core/model/answers.h"

namespace hs {

// Counts the responses that took less than 10 s, or whose time is unknown.
double CountPromptResponses(const AnswerCounts& counts);

class LatenessDetector {
 public:
  // Records a sample. `waiting` counts the unanswered requests at all replicas of the service.
  void Record(Time now, const ReplicaSample& sample, double waiting);
  std::optional<FailureWindow::Span> Evaluate(Time now, double waiting);
  bool IsStalled() const { return stall_.has_value(); }
  bool HasLateResponses() const { return stall_ && stall_->late > 0; }

 private:
  // A time in which requests wait without a break, and none gets a prompt response.
  struct Stall {
    Time since;
    double ended = 0, late = 0;
    bool overdue = false;  // A request has waited much longer than its kind usually takes.
    bool unresponsive = false;
    bool proven = false;
  };

  std::optional<Stall> stall_;
  bool was_prompt_ = false;  // The service has responded promptly before.
};

}  // namespace hs
