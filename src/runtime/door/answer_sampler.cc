#include "runtime/door/answer_sampler.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/model/comparison.h"

namespace hs {
namespace {

constexpr std::uint32_t kRetriesOfRequest = 3;  // `retries` in config.cc
// A client that leaves sooner says nothing about the replica. The second time holds while the replica answers others.
constexpr Duration kAbandonedAfter = 500ms;
constexpr Duration kAbandonedAmongOthersAfter = 2s;

std::uint32_t CounterRise(std::uint64_t before, std::uint64_t now) {
  return static_cast<std::uint32_t>(now - std::min(before, now));
}

// The table is read after the server's counters. Answers beyond `counted` wait in `early` for the next look.
std::uint32_t TakeFromTable(double in_table, std::uint32_t counted, std::uint32_t& early) {
  const auto fresh = static_cast<std::uint32_t>(in_table);
  const std::uint32_t taken = std::min(fresh + early, counted);
  early = std::min(fresh, fresh + early - taken);
  return taken;
}

}  // namespace

// Counters do not say which request ended. It is assumed that the oldest give up, and that the newest are answered.
std::uint32_t AnswerSampler::CountLongWaits(Time now, const ReplicaLook& tick) {
  const double lasting = tick.streams + tick.open_ended;
  const double streams_ended = std::max(0.0, std::exchange(lasting_, lasting) - lasting);
  std::uint32_t long_waits = 0;
  for (auto left = static_cast<std::int64_t>(tick.given_up - streams_ended);
       left > 0 && !waiting_since_.empty(); --left) {
    if (now - waiting_since_.front() >= kAbandonedAmongOthersAfter) ++long_waits;
    waiting_since_.pop_front();
  }
  waiting_since_.resize(static_cast<std::size_t>(std::max(0.0, tick.inside - lasting)), now);
  return long_waits;
}

void AnswerSampler::Look(Time now, const ReplicaLook& tick, std::uint32_t answered,
                         const FailureCount& failures, bool fresh) {
  const FailureCount before = std::exchange(failures_, failures);
  AnswerCounts counts;
  const std::uint32_t long_waits = CountLongWaits(now, tick);
  if (!fresh) {
    counts.abandoned = long_waits;
    // A request that fails at all its attempts is one error.
    const std::uint32_t final_failures = CounterRise(before.broken, failures.broken);
    const std::uint32_t retried = CounterRise(before.retried, failures.retried);
    const std::uint32_t broken =
        final_failures + retried - std::min(retried, kRetriesOfRequest * final_failures);
    if (silent_since_ != kNever && now - silent_since_ >= kAbandonedAfter)
      counts.abandoned = std::min(static_cast<std::uint32_t>(tick.given_up), sample_.waiting);
    counts.errors = std::min(CounterRise(before.statuses, failures.statuses), answered) + broken;
    counts.client_errors = std::min(CounterRise(before.client_errors, failures.client_errors), answered);
    const std::uint32_t repeated = TakeFromTable(tick.repeated, counts.client_errors, repeated_early_);
    counts.client_errors -= repeated;
    counts.unauthorized = TakeFromTable(tick.unauthorized, counts.client_errors, unauthorized_early_);
    counts.unavailable = TakeFromTable(tick.unavailable, counts.errors - broken, unavailable_early_);
    // The port may not be open yet. HAProxy does not count why it retried a request at another replica.
    counts.unavailable +=
        broken - final_failures + std::min(CounterRise(before.refused, failures.refused), final_failures);
    counts.requests = answered - repeated + broken + counts.abandoned;
  }
  for (const TimedAnswers& answers : tick.answers) {
    const auto within =
        std::chrono::duration_cast<Duration>(std::chrono::duration<double>(answers.seconds_max * 0.9));
    const auto count = static_cast<std::uint32_t>(answers.count);
    counts.timed[TimeClassOf(within)] += count;
    if (answers.kind != 0) CountKind(sample_.kinds, answers.kind, within, count);
  }
  AddTo(sample_.counts, counts);
  sample_.waiting = static_cast<std::uint32_t>(std::max(0.0, tick.inside - tick.streams - tick.open_ended));
  sample_.crowded = tick.waiting;
  if (answered > 0 || sample_.waiting == 0) silent_since_ = kNever;
  if (sample_.waiting > 0) silent_since_ = std::min(silent_since_, now);
}

void AnswerSampler::SetOpenKinds(double lasting, double overdue) {
  sample_.lasting = std::min(sample_.waiting, static_cast<std::uint32_t>(std::ceil(lasting)));
  sample_.overdue =
      std::min(sample_.waiting - sample_.lasting, static_cast<std::uint32_t>(std::round(overdue)));
}

std::optional<ReplicaSample> AnswerSampler::Take() {
  const bool waited = std::exchange(told_waiting_, sample_.waiting > 0);
  if (sample_.counts == AnswerCounts{} && sample_.waiting == 0 && !waited) return std::nullopt;
  ReplicaSample sample = sample_;
  sample_.counts = {};
  sample_.kinds.clear();
  return sample;
}

}  // namespace hs
