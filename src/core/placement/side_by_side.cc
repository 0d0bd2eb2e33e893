#include "core/placement/side_by_side.h"

#include <algorithm>

namespace hs {
namespace {

constexpr Duration kSliceSpan = 1s;
// Longer than the time between two samples of a box.
constexpr Duration kSampleSkew = 400ms;
constexpr Duration kSlowSpan = 10s;
// Below this share of errors, too few of them move between replicas to matter.
constexpr double kMovedErrorsMin = 0.01;
constexpr const char* kMeanwhile = "in the same period";

// A cookie keeps all reports of a user at one replica. The service as a whole is then no slower.
bool MayBeOneSlowUser(Proportion fresh, Proportion old, Proportion before) {
  return Proportion{fresh.bad + old.bad, fresh.all + old.all}.share() <=
         2 * std::max(old.share(), before.share());
}

}  // namespace

AnswerCounts SideBySide::OldAnswers(const VersionScene& scene, Time from, Time to) const {
  AnswerCounts sum = scene.answers.Sum(old_, from, to);
  for (const SpecHash number : scene.old_numbers) AddTo(sum, scene.answers.Sum(number, from, to));
  return sum;
}

VersionSlice SideBySide::SliceUntil(const VersionScene& scene, Time end) const {
  return {ErrorsOf(scene.answers.Sum(scene.service.hash, sliced_until_, end)),
          ErrorsOf(OldAnswers(scene, sliced_until_, end)),
          OldAnswers(scene, sliced_until_ - kSampleSkew, sliced_until_).errors,
          OldAnswers(scene, end, end + kSampleSkew).errors};
}

// A client whose every fourth request fails, before four replicas in turn, sends all of those to one of them.
bool SideBySide::HaveOnlyMoved(Proportion fresh, Proportion old) const {
  const double usual = usual_errors_ * (static_cast<double>(fresh.all) + old.all);
  return usual_errors_ >= kMovedErrorsMin && old.all > 0 && fresh.bad / 2.0 + old.bad < usual;
}

// Each new replica begins with a cold cache, so only the first one is asked, and it has the warm-up to become fast.
void SideBySide::CompareTimes(const VersionScene& scene, std::size_t old_slow_class, Outcome& outcome) const {
  const ServiceSpec& spec = scene.service.spec;
  const AnswerHistory* first = nullptr;
  for (const ServingReplica& replica : scene.replicas) {
    const AnswerHistory* history =
        replica.spec == scene.service.hash ? scene.answers.Find(replica.id) : nullptr;
    if (history != nullptr && (first == nullptr || history->first_at < first->first_at)) first = history;
  }
  if (first == nullptr) return;
  const Time recent = std::max(from_, scene.now - kSlowSpan);
  const AnswerCounts old = OldAnswers(scene, recent);
  if (!ShowsSpeed(old)) return;
  const std::size_t slow_class = old.requests > 0 ? SlowClass(old, spec.outliers) : old_slow_class;
  if (slow_class >= kTimeClasses) return;
  // Requests that still wait count as slow, or a version that never answers would not be judged.
  const std::uint32_t waiting =
      OldVersionWaitsToo(scene, old_) ? 0 : first->Overdue(StartOfClass(slow_class));
  const auto slow_since = [&](Time from) {
    const Proportion slow = SlowOf(first->Sum(from), slow_class);
    return Proportion{slow.bad + waiting, slow.all + waiting};
  };
  const auto is_slow = [&](Time from) { return slow_since(from).share() > 0.5; };
  // A replica that has become fast takes many more requests, so the newest seconds soon outweigh the others.
  outcome.slow = is_slow(recent) && SlowOf(old, slow_class).share() < 0.25;
  if (old.requests == 0) return;  // The load may have changed since the old version last served.
  if (!outcome.slow || scene.now - first->first_at < WarmupOf(spec.outliers) + kSlowSpan / 2) return;
  const Proportion fresh = slow_since(from_);
  const Proportion others = SlowOf(OldAnswers(scene, from_), slow_class);
  if (!spec.sticky.empty() &&
      MayBeOneSlowUser(fresh, others, SlowOf(OldAnswers(scene, scene.now - kAnswersKept, from_), slow_class)))
    return;
  if (is_slow(from_) && is_slow(scene.now - kSlowSpan / 2) &&
      ChanceOfWorse(fresh, others) < DoubtOf(spec.outliers))
    outcome.worse = {.words = SlowWords(fresh, others, slow_class, kMeanwhile) + ConfidenceWords(spec),
                     .from_the_start = true};
}

SideBySide::Outcome SideBySide::Step(const VersionScene& scene, std::size_t old_slow_class) {
  const ServiceSpec& spec = scene.service.spec;
  const Time end = std::max(sliced_until_, scene.now - kSampleSkew);
  slices_.push_back(SliceUntil(scene, end));
  const auto proof = ProofOfWorse(slices_, DoubtOf(spec.outliers), ErrorDifferenceOf(spec));
  if (end - sliced_until_ >= kSliceSpan) {
    sliced_until_ = end;
    if (slices_.size() > kVersionSlicesMax) slices_.erase(slices_.begin());
  } else {
    slices_.pop_back();
  }
  Outcome outcome{ErrorsOf(scene.answers.Sum(scene.service.hash, from_)), ErrorsOf(OldAnswers(scene, from_))};
  CompareTimes(scene, old_slow_class, outcome);
  if (proof && !HaveOnlyMoved(proof->fresh, proof->old))
    outcome.worse = {.words = ErrorWords(proof->fresh, proof->old, kMeanwhile) + ConfidenceWords(spec),
                     .from_the_start = true};
  return outcome;
}

}  // namespace hs
