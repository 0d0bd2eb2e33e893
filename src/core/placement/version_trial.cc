#include "core/placement/version_trial.h"

#include <algorithm>
#include <map>

#include "base/text.h"
#include "core/model/places.h"

namespace hs {
namespace {

constexpr Duration kWatchSpan = 10min;
constexpr Duration kRateSpan = 3s;
constexpr std::uint32_t kRecordRequestsMin = 20;
// At this rate half of the replicas get the requests that clear a version within kClearWithin.
constexpr double kJudgedRateMin = 8;
// The first replica serves alone until it is cleared of this excess of errors. Half of them serve until the version is cleared.
constexpr double kGrossExcess = 0.25, kSmallExcess = 0.05;
constexpr Duration kFirstWithin = 10s, kClearWithin = 30s, kSuspectMin = 60s, kAfterWarmup = 15s;

// The other version with the most replicas. Zero: there is none, or the wanted one is the older of the two and returns.
SpecHash VersionReplaced(const VersionScene& scene) {
  std::map<SpecHash, std::uint32_t> counts;
  const ServingReplica* oldest = nullptr;
  for (const ServingReplica& replica : scene.replicas) {
    if (replica.spec != scene.service.hash) ++counts[replica.spec];
    if (oldest == nullptr || replica.since_ms < oldest->since_ms) oldest = &replica;
  }
  if (oldest == nullptr || oldest->spec == scene.service.hash) return {};
  const auto rank = [&](const auto& entry) { return std::pair(entry.second, entry.first == oldest->spec); };
  return std::ranges::max_element(counts, {}, rank)->first;
}

WatchedVersion RecordOf(const VersionScene& scene, SpecHash old) {
  const AnswerCounts counts = scene.answers.Sum(old, scene.now - kAnswersKept);
  const AnswerCounts recent = scene.answers.Sum(old, scene.now - kRateSpan);
  const bool quick_errors = ErrorsOf(counts).share() > 0.25 || ErrorsOf(recent).share() > 0.25;
  const std::size_t slow_class = quick_errors ? kTimeClasses : SlowClass(counts, scene.service.spec.outliers);
  return {
      .version = scene.service.hash,
      .before = old,
      .since_ms = scene.wall_ms,
      .requests = counts.requests,
      .failed = counts.errors,
      .slow = SlowOf(counts, slow_class).bad,
      .slow_class = static_cast<std::uint32_t>(slow_class),
      .served_per_minute = (recent.requests - recent.errors) * static_cast<std::uint32_t>(60s / kRateSpan)};
}

// The least of three spans, so that a short outage is not taken for usual. A span with few requests says little.
double UsualErrorsOf(const VersionScene& scene, SpecHash old) {
  const std::uint32_t all = scene.answers.Sum(old, scene.now - 3 * kRateSpan).requests;
  std::optional<double> least;
  for (int back = 0; back < 3; ++back) {
    const Time end = scene.now - kRateSpan * back;
    const Proportion errors = ErrorsOf(scene.answers.Sum(old, end - kRateSpan, end));
    if (errors.all > all / 4) least = std::min(least.value_or(1), errors.share());
  }
  return least.value_or(0);
}

}  // namespace

std::optional<VersionTrial> VersionTrial::Begin(const VersionScene& scene,
                                                const std::optional<WatchedVersion>& note) {
  const DesiredService& service = scene.service;
  if (service.spec.outliers.off || service.spec.cron || !service.fallback.empty()) return std::nullopt;
  const SpecHash old = note ? note->before : VersionReplaced(scene);
  if (!old) return std::nullopt;
  VersionTrial trial(note ? *note : RecordOf(scene, old));
  trial.usual_errors_ = UsualErrorsOf(scene, old);
  trial.rate_before_ = scene.answers.Sum(old, scene.now - kRateSpan).requests / ToSeconds(kRateSpan);
  if (!note) return trial;
  trial.rate_before_ = note->served_per_minute / 60.0;
  if (note->cleared) trial.verdict_ = Verdict::kPassed;
  const Duration age = std::chrono::milliseconds(scene.wall_ms - note->since_ms);
  if (trial.Count(scene).old > 0 || age < kClearWithin) return trial;
  trial.ends_at_ = scene.now + kWatchSpan - age;
  if (!note->cleared) trial.verdict_ = Verdict::kNotJudged;
  return trial;
}

std::optional<WatchedVersion> VersionTrial::note() const {
  return !over_ && (HasRecord() || !note_.worse.empty()) ? std::optional(note_) : std::nullopt;
}

bool VersionTrial::HasRecord() const { return note_.requests >= kRecordRequestsMin; }

VersionTrial::Serving VersionTrial::Count(const VersionScene& scene) const {
  Serving serving;
  for (const ServingReplica& replica : scene.replicas) {
    if (replica.spec == note_.version) {
      ++serving.fresh;
      serving.fresh_measured += replica.measured ? 1 : 0;
      if (!serving.first) serving.first = replica.id;
    } else {
      ++serving.old;
      serving.old_measured += replica.measured && replica.spec == note_.before ? 1 : 0;
    }
  }
  return serving;
}

// Where the old replica stops first, the newest seconds have no answers.
double VersionTrial::RequestsPerSecond(const VersionScene& scene) const {
  const Time from = scene.now - kRateSpan;
  const double requests = static_cast<double>(scene.answers.Sum(note_.version, from).requests) +
                          scene.answers.Sum(note_.before, from).requests;
  return std::max(requests / ToSeconds(kRateSpan), first_at_ > from ? rate_before_ : 0);
}

// Of a version against which nothing speaks so far.
RolloutGate VersionTrial::GateForLoad(const VersionScene& scene, const Serving& serving,
                                      bool first_cleared) const {
  const double rate = RequestsPerSecond(scene);
  const Duration age = first_at_ == kNever ? Duration{} : scene.now - first_at_;
  // Replicas that are wanted and have no place may fill the gate, so that no new one ever starts.
  const bool stalled = serving.fresh == 0 && scene.now - moved_at_ >= kFirstWithin;
  if (rate < kJudgedRateMin || stalled || age >= kFirstWithin + kClearWithin) return RolloutGate::kOpen;
  const bool first_gets_enough =
      rate / (serving.old_measured + 1) * ToSeconds(kFirstWithin) >= RequestsToClear(kGrossExcess);
  return !first_cleared && first_gets_enough && age < kFirstWithin ? RolloutGate::kFirst : RolloutGate::kHalf;
}

void VersionTrial::Conclude(const VersionScene& scene, Verdict verdict, const std::string& cause,
                            Outcome& outcome) {
  verdict_ = verdict;
  note_.cleared = verdict == Verdict::kPassed;
  const ServiceSpec& spec = scene.service.spec;
  if (!spec.http && spec.ports.empty() && !HasRecord()) return;  // no door carries its work
  outcome.events.push_back({note_.cleared ? "version.passed" : "version.not-judged", spec.name,
                            (note_.cleared ? "no worse than before: " : "not judged: ") + cause});
}

void VersionTrial::Weigh(const VersionScene& scene, const Serving& serving, const SideBySide::Outcome& seen,
                         Outcome& outcome) {
  const bool beside = seen.old.all >= kRecordRequestsMin;
  const Proportion old = beside ? seen.old : Proportion{note_.failed, note_.requests};
  const Leaning small = LeaningOf(seen.fresh, old.share(), kSmallExcess);
  const bool moved = seen.moved && seen.fresh.all >= RequestsToClear(kSmallExcess);
  if (old.all >= kRecordRequestsMin && !seen.slow && (small == Leaning::kCleared || moved)) {
    return Conclude(scene, Verdict::kPassed,
                    ErrorWords(seen.fresh, old, beside ? "in the same time" : "before the rollout"), outcome);
  }
  const bool measured = serving.fresh == 0 || serving.fresh_measured > 0;
  const bool comparable = serving.old_measured > 0 || HasRecord();
  const bool old_fails = usual_errors_ >= 0.5;  // a fix does not wait
  const bool suspect = seen.slow || (small == Leaning::kBad && !seen.moved);
  if (measured && comparable && !old_fails) {
    const Duration patience = std::max(kSuspectMin, WarmupOf(scene.service.spec.outliers) + kAfterWarmup);
    const bool busy = std::max(rate_before_, RequestsPerSecond(scene)) >= kJudgedRateMin;
    const bool gross_cleared = LeaningOf(seen.fresh, old.share(), kGrossExcess) == Leaning::kCleared;
    outcome.gate = suspect && busy && scene.now - first_at_ < patience
                       ? RolloutGate::kFirst
                       : GateForLoad(scene, serving, gross_cleared);
  }
  if (outcome.gate != RolloutGate::kOpen || serving.old > 0 || serving.fresh == 0) return;
  std::string cause =
      "the new version got " + Plural(seen.fresh.all, "HTTP request") + ", too few for a verdict";
  if (suspect || small == Leaning::kCleared) cause = "the answers so far prove nothing about the new version";
  if (old_fails) cause = "the old version failed most of its requests";
  if (!measured) cause = "the boxes of the new version run a release that measures no answers";
  Conclude(scene, Verdict::kNotJudged, cause, outcome);
}

void VersionTrial::Condemn(const VersionScene& scene, const Serving& serving, const WorseAnswers& worse,
                           bool beside_old, Outcome& outcome) {
  const DesiredService& service = scene.service;
  const UpdateFailure policy = service.spec.update.on_failure;
  // The old version may not be able to read what the new one has written.
  const bool in_rollout =
      beside_old || (verdict_ == Verdict::kNone && worse.from_the_start && !WrittenPlace(service.spec));
  const bool goes_back =
      policy == UpdateFailure::kRollback || (policy == UpdateFailure::kPause && in_rollout);
  outcome.events.push_back(
      {"version.worse",
       service.spec.name,
       worse.words,
       {ReasonCode::kVersionCompared, service.spec.name, std::to_string(note_.version.value)}});
  if (goes_back) {
    fallback_ = {service.spec.name, service.number,
                 note_.version,     note_.before,
                 worse.words,       serving.first ? ReplicaName(service.spec.name, serving.first) : ""};
  }
  if (goes_back && in_rollout) return;  // `deploy` says it, and nobody needs an alert
  note_.worse = worse.words;
  note_.went_back = goes_back;
  note_.since_ms = scene.wall_ms;
}

VersionTrial::Outcome VersionTrial::Step(const VersionScene& scene) {
  Outcome outcome;
  const Serving serving = Count(scene);
  if (scene.changing || moved_at_ == kNever) moved_at_ = scene.now;
  if (serving.old == 0) ends_at_ = std::min(ends_at_, scene.now + kWatchSpan);
  if (serving.fresh_measured > 0 && first_at_ == kNever) {
    first_at_ = scene.now;
    side_by_side_.emplace(note_.before, scene.now, usual_errors_);
  }
  if (!fallback_ && note_.worse.empty()) {
    SideBySide::Outcome seen;
    if (side_by_side_ && (serving.old > 0 || verdict_ == Verdict::kNone))
      seen = side_by_side_->Step(scene, note_.slow_class);
    if (!seen.worse && serving.old_measured == 0 && first_at_ != kNever && HasRecord())
      seen.worse = record_.Step(scene, note_, first_at_, note_.cleared);
    if (seen.worse) {
      Condemn(scene, serving, *seen.worse, serving.old > 0, outcome);
    } else if (verdict_ == Verdict::kNone) {
      Weigh(scene, serving, seen, outcome);
    }
    over_ = !seen.worse && scene.now >= ends_at_;
  } else if (!fallback_ && scene.wall_ms - note_.since_ms > ToMs(kSuspectMin) &&
             RecordComparison::HasRecovered(scene, note_)) {
    outcome.events.push_back({"version.recovered", scene.service.spec.name,
                              "the new version has answered as well as the old one for 60 s"});
    note_.worse.clear();
    note_.cleared = true;
    verdict_ = Verdict::kPassed;
  }
  outcome.compares = serving.fresh > 0 && (fallback_ || outcome.gate != RolloutGate::kOpen);
  if (scene.service.spec.update.on_failure == UpdateFailure::kContinue) return {.events = outcome.events};
  if (fallback_) {
    fallback_->revision = scene.service.number;
    outcome.gate = RolloutGate::kFirst;
    outcome.fallback = fallback_;
  }
  return outcome;
}

}  // namespace hs
