#include "core/health/lateness_detector.h"

#include <algorithm>

#include "core/model/comparison.h"

namespace hs {
namespace {

constexpr Duration kPromptResponse = 10s;
// A server with one thread ignores a probe during its start, and while it works on one long request.
constexpr Duration kUnresponsiveFor = 90s, kUnresponsiveForDoubtful = 3min;

double CountLateResponses(const AnswerCounts& counts) {
  return SlowOf(counts, TimeClassOf(kPromptResponse)).bad - counts.abandoned;
}

}  // namespace

double CountPromptResponses(const AnswerCounts& counts) {
  return std::max<double>(counts.connections,
                          SlowOf(counts, 0).all - counts.abandoned - CountLateResponses(counts));
}

void LatenessDetector::Record(Time now, const ReplicaSample& sample, double waiting) {
  const bool prompt = CountPromptResponses(sample.counts) > 0;
  was_prompt_ = was_prompt_ || prompt;
  if (prompt || waiting == 0) stall_.reset();
  if (waiting == 0) return;
  if (!stall_) stall_ = Stall{now};
  if (prompt) return;
  stall_->late += CountLateResponses(sample.counts);
  stall_->ended += sample.counts.requests;
  stall_->overdue = stall_->overdue || sample.overdue > 0;
  if (sample.liveness != Liveness::kUnknown)
    stall_->unresponsive = sample.liveness == Liveness::kUnresponsive;
}

std::optional<FailureWindow::Span> LatenessDetector::Evaluate(Time now, double waiting) {
  if (waiting == 0) stall_.reset();
  if (!stall_) return std::nullopt;
  Stall& stall = *stall_;
  const double requests = stall.ended + waiting;
  const bool unresponsive =
      stall.unresponsive && (stall.late == 0 || stall.overdue) &&
      now - stall.since >= (was_prompt_ && requests > 1 ? kUnresponsiveFor : kUnresponsiveForDoubtful);
  stall.proven = unresponsive || (stall.proven && stall.late == 0);
  if (!stall.proven) return std::nullopt;
  return FailureWindow::Span{stall.since, requests, requests};
}

}  // namespace hs
