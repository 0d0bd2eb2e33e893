#include "core/placement/record_comparison.h"

#include <algorithm>
#include <array>
#include <map>

namespace hs {
namespace {

constexpr int kRecordSpans = 6;
// Larger: a version that fails from its start hurts for longer. Smaller: shorter outages of a dependency are blamed on it.
constexpr Duration kFromTheStartMin = 10s;
// A steady version that looks bursty by chance is only named some seconds later.
constexpr double kBurstDoubt = 0.01;
// The longer one is for few requests or few errors.
constexpr Duration kRecordWindows[] = {30s, 180s};
constexpr Duration kWellSpan = 10s;
constexpr Duration kRecoverySpan = 60s;
constexpr std::uint32_t kRecoveryRequests = 100;
constexpr std::uint32_t kRecoveryFlawless = 20;  // enough if none of them fails
// The doubt is divided among about so many looks in a watch of ten minutes.
constexpr double kRecordLooks = 2000;
constexpr const char* kBeforeRollout = "before the rollout";
// The shares of errors for a partial failure: of all requests, of each third, and at most of the old version.
constexpr double kPartialErrorsMin = 0.25, kPartialErrorsInThird = 0.15, kPartialErrorsOld = 0.05;
// The second number decides where a flawless record is too short for the default confidence.
constexpr std::uint32_t kPartialFailuresMin = 10, kPartialFailuresEnough = 20;
constexpr std::uint32_t kPartialRecordMin = 5;
constexpr Duration kPartialSpanMin = 20s;

Proportion RecordedErrors(const WatchedVersion& record) { return {record.failed, record.requests}; }

bool FailsMore(const VersionScene& scene, const WatchedVersion& record, const AnswerCounts& counts) {
  const double usual = RecordedErrors(record).share();
  return ErrorsOf(counts).share() >= std::max(3 * usual, usual + ErrorDifferenceOf(scene.service.spec));
}

bool IsSlower(const WatchedVersion& record, const AnswerCounts& counts) {
  return record.slow_class < kTimeClasses && SlowOf(counts, record.slow_class).share() > 0.5;
}

// The replicas of the version that have answered since `from`, but for the one that did worst, if there are several.
std::vector<const AnswerHistory*> TypicalReplicas(const VersionScene& scene, const WatchedVersion& record,
                                                  Time from) {
  std::vector<const AnswerHistory*> replicas;
  std::size_t worst = 0;
  double worst_share = -1;
  for (const auto& [id, history] : scene.answers.all()) {
    if (history.spec != record.version) continue;
    const AnswerCounts counts = history.Sum(from);
    if (counts.requests == 0) continue;
    const double share = ErrorsOf(counts).share() + SlowOf(counts, record.slow_class).share();
    if (share > worst_share) worst = replicas.size();
    worst_share = std::max(worst_share, share);
    replicas.push_back(&history);
  }
  if (replicas.size() > 1) replicas.erase(replicas.begin() + static_cast<std::ptrdiff_t>(worst));
  return replicas;
}

// A bad version fails steadily. Some seconds that were clearly better than `errors` point to outages that come and go.
bool FailsInBursts(const std::vector<const AnswerHistory*>& replicas, Proportion errors, Time from,
                   Time now) {
  for (const Duration span : {1s, 2s, 4s, 8s}) {
    for (Time end = now; end - span >= std::max(from, now - kAnswersExact); end -= span / 2) {
      AnswerCounts counts;
      for (const AnswerHistory* history : replicas) AddTo(counts, history->Sum(end - span, end));
      const Proportion calm = ErrorsOf(counts);
      if (calm.share() <= errors.share() / 4 && ChanceOfWorse(errors, calm) < kBurstDoubt) return true;
    }
  }
  return false;
}

// Returns whether each third of the `requests` since `from` has errors and good answers. One outage has only two
// edges, so it leaves a third with one kind.
bool FailsThroughout(const VersionScene& scene, SpecHash version, Time from, std::uint32_t requests) {
  std::map<Time, AnswerCounts> samples;
  for (const auto& [id, history] : scene.answers.all()) {
    if (history.spec != version) continue;
    for (const auto* entries : {&history.merged, &history.exact}) {
      for (const AnswerHistory::Entry& entry : *entries)
        if (entry.at > from && entry.counts.requests > 0) AddTo(samples[entry.at], entry.counts);
    }
  }
  std::array<AnswerCounts, 3> thirds{};
  std::uint64_t seen = 0;
  for (const auto& [at, counts] : samples) {
    AddTo(thirds.at(std::min<std::uint64_t>(2, 3 * seen / requests)), counts);
    seen += counts.requests;
  }
  return std::ranges::all_of(thirds, [](const AnswerCounts& third) {
    return third.errors > 1 && third.errors < third.requests &&
           ErrorsOf(third).share() >= kPartialErrorsInThird;
  });
}

}  // namespace

std::optional<WorseAnswers> RecordComparison::FindPartialFailure(const VersionScene& scene,
                                                                 const WatchedVersion& record, Time first_at,
                                                                 Time disturbed_at) {
  const ServiceSpec& spec = scene.service.spec;
  const Time from = std::max(first_at, disturbed_at);
  const Proportion fresh = ErrorsOf(scene.answers.Sum(record.version, from)), old = RecordedErrors(record);
  if (record.cleared || record.restarted || fresh.bad < kPartialFailuresMin || old.all < kPartialRecordMin ||
      old.share() > kPartialErrorsOld || scene.now - first_at > kAnswersKept ||
      fresh.share() - old.share() < std::max(kPartialErrorsMin, spec.outliers.errors_permille / 1000.0))
    return std::nullopt;
  const bool confident = ChanceOfWorse(fresh, old) < DoubtOf(spec.outliers);
  if (!confident && (old.bad > 0 || fresh.bad < kPartialFailuresEnough || spec.outliers.doubt_ppm != 0))
    return std::nullopt;
  const AnswerRun run = NewestAnswers(scene, record.version, fresh.all, from);
  if (run.last_at - run.first_at < kPartialSpanMin) return std::nullopt;
  const auto replicas = TypicalReplicas(scene, record, from);
  AnswerCounts typical;
  for (const AnswerHistory* history : replicas) AddTo(typical, history->Sum(from));
  const Proportion old_last = ErrorsOf(NewestAnswers(scene, record.before, kPartialFailuresMin).counts);
  if (ErrorsOf(typical).share() < kPartialErrorsMin || old_last.share() > kPartialErrorsInThird ||
      !FailsThroughout(scene, record.version, from, fresh.all) ||
      FailsInBursts(replicas, fresh, from, scene.now))
    return std::nullopt;
  return WorseAnswers{
      .words = ErrorWords(fresh, old, kBeforeRollout) + (confident ? ConfidenceWords(spec) : ""),
      .from_the_start = true};
}

std::optional<WorseAnswers> RecordComparison::Look(const VersionScene& scene, const WatchedVersion& record,
                                                   Time from, bool from_the_start) const {
  const ServiceSpec& spec = scene.service.spec;
  const auto replicas = TypicalReplicas(scene, record, from);
  const Duration span = (scene.now - from) / kRecordSpans;
  bool fails = true, slow = true;
  AnswerCounts sum, warm_sum;
  for (int i = 0; i < kRecordSpans && (fails || slow); ++i) {
    const Time begin = from + span * i;
    AnswerCounts counts, warm;
    for (const AnswerHistory* history : replicas) {
      const AnswerCounts own = history->Sum(begin, begin + span);
      AddTo(counts, own);
      // The newest span decides whether a replica has had its time to warm up.
      if (i + 1 < kRecordSpans || begin - history->first_at >= WarmupOf(spec.outliers)) AddTo(warm, own);
    }
    fails = fails && FailsMore(scene, record, counts);
    slow = slow && IsSlower(record, warm);
    AddTo(sum, counts);
    AddTo(warm_sum, warm);
  }
  if (!fails && !slow) return std::nullopt;
  const AnswerCounts all = scene.answers.Sum(record.version, from);
  const double seconds = ToSeconds(scene.now - from);
  const double served_s = (all.requests - all.errors) / seconds;
  const bool on_top = served_s >= std::max(served_s_ - all.errors / seconds / 2, 0.8 * served_s_);
  const double doubt = DoubtOf(spec.outliers) / kRecordLooks;
  if (fails && (from_the_start || !on_top) && ChanceOfWorse(ErrorsOf(sum), RecordedErrors(record)) < doubt &&
      !FailsInBursts(replicas, ErrorsOf(sum), from, scene.now)) {
    return WorseAnswers{
        ErrorWords(ErrorsOf(all), RecordedErrors(record), kBeforeRollout) + ConfidenceWords(spec),
        from_the_start};
  }
  const Proportion recorded{record.slow, record.requests};
  if (slow && served_s < 1.5 * served_s_ &&
      ChanceOfWorse(SlowOf(warm_sum, record.slow_class), recorded) < doubt) {
    return WorseAnswers{
        SlowWords(SlowOf(all, record.slow_class), recorded, record.slow_class, kBeforeRollout) +
            ConfidenceWords(spec),
        from_the_start};
  }
  return std::nullopt;
}

std::optional<WorseAnswers> RecordComparison::Step(const VersionScene& scene, const WatchedVersion& record,
                                                   Time first_at, Time disturbed_at, bool in_rollout) {
  if (served_s_ == 0) served_s_ = record.served_per_minute / 60.0;
  const Duration age = scene.now - first_at;
  const AnswerCounts recent = scene.answers.Sum(record.version, scene.now - kWellSpan);
  if (recent.requests == 0) return std::nullopt;
  if (!FailsMore(scene, record, recent) && !IsSlower(record, recent)) {
    // The span before: the newest one may hold the beginning of a trouble.
    const AnswerCounts well =
        scene.answers.Sum(record.version, scene.now - 2 * kWellSpan, scene.now - kWellSpan);
    if (age >= 3 * kWellSpan) served_s_ = (well.requests - well.errors) / ToSeconds(kWellSpan);
    return std::nullopt;
  }
  if (in_rollout && age >= kFromTheStartMin && first_at >= disturbed_at) {
    if (auto worse = Look(scene, record, first_at, true)) return worse;
  }
  for (const Duration window : kRecordWindows) {
    if (scene.now - window < std::max(first_at, disturbed_at)) break;
    if (auto worse = Look(scene, record, scene.now - window, in_rollout)) return worse;
  }
  return std::nullopt;
}

bool RecordComparison::HasRecovered(const VersionScene& scene, const WatchedVersion& record) {
  AnswerCounts counts = scene.answers.Sum(record.version, scene.now - kRecoverySpan);
  if (counts.requests < kRecoveryFlawless)
    counts = NewestAnswers(scene, record.version, kRecoveryFlawless).counts;
  return counts.requests >= (counts.errors == 0 ? kRecoveryFlawless : kRecoveryRequests) &&
         HasGoodAnswers(counts, record) && !FailsMore(scene, record, counts) &&
         SlowOf(counts, record.slow_class).share() < 0.25;
}

}  // namespace hs
