#include "core/health/failure_window.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

constexpr Duration kFailureBucket = 5s;
constexpr Duration kFailureHistory = 10min;
// Longer than the default warm-up. It leaves 45 s of two minutes for a client's timeout and the alert's delivery.
constexpr Duration kFailureSpan = 75s;
// Stray errors and the starts of a few replicas add up by chance. So a low share of failures needs more of them.
constexpr double kFailuresLeast = 8, kSparseFailuresLeast = 10;
constexpr double kSparseShare = 1.0 / 3;
constexpr double kFailureShare = 0.2;
constexpr double kRecoveryDoubt = 1e-4;
constexpr Duration kRecoveryLasts = 1min;

}  // namespace

void FailureWindow::Record(Time now, double requests, double failed) {
  if (requests <= 0 && failed <= 0) return;
  if (buckets_.empty() || now - buckets_.back().since >= kFailureBucket) buckets_.push_back({now});
  buckets_.back().requests += requests;
  buckets_.back().failed += failed;
  if (failed > 0) failed_at_ = now;
  while (now - buckets_.front().since > kFailureHistory) buckets_.pop_front();
}

FailureWindow::Span FailureWindow::Sum(Time from, Time to) const {
  Span sum{from};
  for (const Span& bucket : buckets_) {
    if (bucket.since < from || bucket.since > to) continue;
    sum.requests += bucket.requests;
    sum.failed += bucket.failed;
  }
  return sum;
}

// Each third of the span must have failures or almost no requests. A short outage and a stray error prove nothing.
std::optional<FailureWindow::Span> FailureWindow::FindProof(Time last) const {
  Span span;
  for (std::size_t i = buckets_.size(); i-- > 0;) {
    const Span& bucket = buckets_[i];
    span = {bucket.since, span.requests + bucket.requests, span.failed + bucket.failed};
    if (last - span.since < kFailureSpan || bucket.failed < kFailureShare / 2 * bucket.requests) continue;
    if (span.failed < std::max(kFailuresLeast, kFailureShare * span.requests)) continue;
    if (span.failed < std::min(kSparseFailuresLeast, kSparseShare * span.requests)) continue;
    const Duration third = (last - span.since) / 3;
    const auto is_clean = [&](int index) {
      const Span part = Sum(span.since + index * third, span.since + (index + 1) * third + 1ms);
      return part.requests >= 5 && part.failed < kFailureShare / 2 * part.requests;
    };
    if (!is_clean(0) && !is_clean(1) && !is_clean(2)) return span;
  }
  return std::nullopt;
}

// The newest requests, over 10 s at least, are too good for the proven share.
bool FailureWindow::HasRecovered(Time now, const Span& proof) const {
  const double needed = std::log(kRecoveryDoubt) / std::log(1 - std::min(proof.failed / proof.requests, 0.9));
  Span tail;
  for (std::size_t i = buckets_.size(); i-- > 0;) {
    const Span& bucket = buckets_[i];
    tail = {bucket.since, tail.requests + bucket.requests, tail.failed + bucket.failed};
    if (tail.requests >= needed && now - tail.since >= 2 * kFailureBucket)
      return tail.failed < kFailureShare / 2 * tail.requests;
  }
  return false;
}

std::optional<FailureWindow::Span> FailureWindow::Evaluate(Time now) {
  const bool over =
      !HasRecentFailure(now) || (recovered_at_ != kNever && now - recovered_at_ >= kRecoveryLasts);
  if (proof_ && over) *this = {};
  if (over || !failed_at_) return std::nullopt;
  if (!proof_) proof_ = FindProof(*failed_at_);
  if (!proof_) return std::nullopt;
  recovered_at_ = HasRecovered(now, *proof_) ? std::min(recovered_at_, now) : kNever;
  return recovered_at_ == kNever ? proof_ : std::nullopt;
}

}  // namespace hs
