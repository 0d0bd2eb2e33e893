#include "core/model/comparison.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <numbers>

namespace hs {
namespace {

// Stirling's series, within 1e-7 from 8 on. std::lgamma writes to a global variable.
double LogFactorial(double n) {
  if (n < 8) return n < 2 ? 0 : std::log(n) + LogFactorial(n - 1);
  return n * std::log(n) - n + std::log(2 * std::numbers::pi * n) / 2 + 1 / (12 * n) - 1 / (360 * n * n * n);
}

double LogChoose(double n, double k) { return LogFactorial(n) - LogFactorial(k) - LogFactorial(n - k); }

void AddCapped(std::uint32_t& sum, std::uint32_t part) {
  sum += std::min(part, std::numeric_limits<std::uint32_t>::max() - sum);
}

}  // namespace

double DoubtOf(const OutlierPolicy& policy) {
  return (policy.doubt_ppm == 0 ? kDoubtPpmDefault : policy.doubt_ppm) / 1e6;
}

Duration WarmupOf(const OutlierPolicy& policy) {
  return policy.warmup == 0s ? kWarmupDefault : policy.warmup;
}

// The upper tail of the hypergeometric distribution. Its terms fall from the first one on.
double ChanceOfWorse(Proportion suspect, Proportion reference) {
  if (reference.all == 0 || suspect.share() <= reference.share()) return 1;
  const double drawn = suspect.all, all = drawn + reference.all;
  const double bad = static_cast<double>(suspect.bad) + reference.bad;
  double term = std::exp(LogChoose(bad, suspect.bad) + LogChoose(all - bad, drawn - suspect.bad) -
                         LogChoose(all, drawn));
  double sum = 0;
  for (std::uint32_t count = suspect.bad; term > sum * 1e-9; ++count) {
    sum += term;
    const double k = count;
    term *= (bad - k) * (drawn - k) / ((k + 1) * (all - bad - drawn + k + 1));
  }
  return std::min(sum, 1.0);
}

void AddTo(AnswerCounts& sum, const AnswerCounts& part) {
  AddCapped(sum.requests, part.requests);
  AddCapped(sum.errors, part.errors);
  AddCapped(sum.unavailable, part.unavailable);
  AddCapped(sum.unauthorized, part.unauthorized);
  AddCapped(sum.abandoned, part.abandoned);
  AddCapped(sum.client_errors, part.client_errors);
  AddCapped(sum.connections, part.connections);
  for (std::size_t i = 0; i < kTimeClasses; ++i) AddCapped(sum.timed[i], part.timed[i]);
}

void CountKind(std::vector<KindTimes>& kinds, std::uint32_t kind, Duration took, std::uint32_t answers) {
  auto found = std::ranges::find(kinds, kind, &KindTimes::kind);
  if (found == kinds.end()) found = kinds.insert(found, {.kind = kind});
  AddCapped(found->timed[TimeClassOf(took)], answers);
  if (kinds.size() <= kSampledKindsMax) return;
  kinds.erase(std::ranges::min_element(kinds, {}, [](const KindTimes& times) {
    double seconds = 0;
    for (std::size_t i = 1; i < kTimeClasses; ++i) seconds += times.timed[i] * ToSeconds(StartOfClass(i));
    return seconds;
  }));
}

Proportion SlowOf(const AnswerCounts& counts, std::size_t from) {
  Proportion slow{counts.abandoned, counts.abandoned};
  for (std::size_t i = 0; i < kTimeClasses; ++i) {
    AddCapped(slow.all, counts.timed[i]);
    if (i >= from) AddCapped(slow.bad, counts.timed[i]);
  }
  return slow;
}

std::size_t SlowClass(const AnswerCounts& reference, const OutlierPolicy& policy) {
  if (SlowOf(reference, 0).all == 0) return kTimeClasses;
  std::size_t median = 0;
  while (median < kTimeClasses && SlowOf(reference, median + 1).share() > 0.5) ++median;
  const double factor = std::max(policy.slower == 0 ? kSlowerDefault : policy.slower, 2U);
  return std::min(median + static_cast<std::size_t>(std::lround(3 * std::log10(factor))), kTimeClasses);
}

std::size_t TimeClassOf(Duration time) {
  std::size_t time_class = 0;
  while (time_class + 1 < kTimeClasses && time >= StartOfClass(time_class + 1)) ++time_class;
  return time_class;
}

Duration StartOfClass(std::size_t time_class) {
  if (time_class == 0) return 0s;
  return std::chrono::microseconds(std::llround(1e4 * std::pow(10, static_cast<double>(time_class - 1) / 3)));
}

}  // namespace hs
