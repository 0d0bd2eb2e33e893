// Compares two samples of answers, and says how likely their difference is by chance. Pure.
//
// The test is Fisher's exact test, one-sided. It holds for samples of any size, so a few requests prove little by themselves.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "core/model/answers.h"

namespace hs {

// The default significance level in millionths, which gives a confidence of 99.9 %.
inline constexpr std::uint32_t kDoubtPpmDefault = 1000;
inline constexpr std::uint32_t kSlowerDefault = 10;
inline constexpr Duration kWarmupDefault = 60s;

// Returns the policy's significance level (1 - confidence). A caller that repeats a statistical test divides
// this level by the number of tests.
double DoubtOf(const OutlierPolicy& policy);
Duration WarmupOf(const OutlierPolicy& policy);

struct Proportion {
  std::uint32_t bad = 0;  // The number of failed or slow requests, which never exceeds the total.
  std::uint32_t all = 0;
  double share() const { return all == 0 ? 0 : static_cast<double>(bad) / all; }
};

// Returns the p-value: the probability of at least this many bad requests in `suspect`, if both samples have
// the same rate. It is 1 if `suspect` is no worse.
double ChanceOfWorse(Proportion suspect, Proportion reference);

// Adds `part` to `sum`. The counts saturate instead of overflowing.
void AddTo(AnswerCounts& sum, const AnswerCounts& part);
// Counts answers of one kind. Beyond kSampledKindsMax kinds, the one whose answers have taken the least time is dropped.
void CountKind(std::vector<KindTimes>& kinds, std::uint32_t kind, Duration took, std::uint32_t answers = 1);

inline Proportion ErrorsOf(const AnswerCounts& counts) { return {counts.errors, counts.requests}; }
// Errors are often quick, so the times of answers with many of them are no measure for others.
inline bool ShowsSpeed(const AnswerCounts& counts) { return ErrorsOf(counts).share() <= 0.25; }
// Returns the share of slow requests among the timed and abandoned ones. A request is slow if it was
// abandoned, or is in latency bucket `from` or above.
Proportion SlowOf(const AnswerCounts& counts, std::size_t from);
// Returns the first latency bucket that is `policy.slower` times the median of `reference`, or kTimeClasses
// if there is none.
std::size_t SlowClass(const AnswerCounts& reference, const OutlierPolicy& policy);

std::size_t TimeClassOf(Duration time);
Duration StartOfClass(std::size_t time_class);

}  // namespace hs
