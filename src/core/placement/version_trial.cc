#include "core/placement/version_trial.h"

#include <algorithm>
#include <limits>
#include <map>

#include "base/check.h"
#include "base/text.h"
#include "core/model/places.h"
#include "core/model/sleep.h"
#include "core/placement/caller_comparison.h"
#include "core/placement/overload.h"

namespace hs {
namespace {

constexpr Duration kWatchSpan = 10min;
// For a version that has not answered well yet. After a deploy in the evening, users come in the morning.
constexpr Duration kUnprovenWatchSpan = 24h;
// The rollout waits for a first answer if at least so many requests came, at most so far apart on average.
constexpr std::uint32_t kAwaitedRequestsMin = 4;
constexpr Duration kAwaitedGapMax = 4s;
constexpr Duration kRateSpan = 3s;
constexpr std::uint32_t kRecordRequestsMin = 20;
// At this rate half of the replicas get the requests that clear a version within kClearWithin.
constexpr double kJudgedRateMin = 8;
// The first replica serves alone until it is cleared of this excess of errors. Half of them serve until the version is cleared.
constexpr double kGrossExcess = 0.25, kSmallExcess = 0.05;
constexpr Duration kFirstWithin = 10s, kClearWithin = 30s, kSuspectMin = 60s, kAfterWarmup = 15s;
constexpr Duration kStickyFailuresAwaited = 3min;

// The version that served last, if the service was asleep at the deploy.
SpecHash VersionBeforeSleep(const VersionScene& scene) {
  if (!MaySleep(scene.service.spec) || scene.service.tried_on) return {};
  const AnswerHistory* last = nullptr;
  for (const auto& [id, history] : scene.answers.all()) {
    if (history.service == scene.service.spec.name &&
        (last == nullptr || history.exact.back().at > last->exact.back().at))
      last = &history;
  }
  const SpecHash served = last == nullptr ? scene.last_tried : last->spec;
  return served == scene.service.hash ? SpecHash{} : served;
}

bool IsOnlyRestarted(const VersionScene& scene, SpecHash old) {
  if (scene.specs == nullptr || !scene.specs->contains(old)) return false;
  ServiceSpec spec = scene.specs->at(old);
  spec.generation = scene.service.spec.generation;
  spec.follows = scene.service.spec.follows;
  return HashOf(spec) == scene.service.hash;
}

// Returns nothing if there were few requests, or if they have stopped.
std::optional<Duration> RequestGapOf(const VersionScene& scene, SpecHash old) {
  const AnswerRun run = NewestAnswers(scene, old, kRecordRequestsMin);
  if (run.counts.requests < kAwaitedRequestsMin) return std::nullopt;
  const Duration gap = (run.last_at - run.first_at) / (run.counts.requests - 1);
  return scene.now - run.last_at <= 1s + 5 * gap ? std::optional(gap) : std::nullopt;
}

std::uint32_t ServedPerMinute(const VersionScene& scene, SpecHash old) {
  AnswerRun run{scene.answers.Sum(old, scene.now - kRateSpan), scene.now - kRateSpan};
  if (run.counts.requests < kRecordRequestsMin) run = NewestAnswers(scene, old, kRecordRequestsMin);
  return static_cast<std::uint32_t>(60.0 * (run.counts.requests - run.counts.errors) /
                                    ToSeconds(std::max(kRateSpan, scene.now - run.first_at)));
}

Duration GatePatienceOf(const ServiceSpec& spec) {
  return std::max(kSuspectMin, WarmupOf(spec.outliers) + kAfterWarmup);
}

// Few sticky users reach the first replica, so its failures add up slowly. Without old replicas, all users
// would fail until the old version has started again.
bool FailsItsStickyUsers(const VersionScene& scene, Time from, const WatchedVersion& note) {
  if (scene.service.spec.sticky.empty()) return false;
  const AnswerCounts own = scene.answers.Sum(note.version, from);
  return own.errors >= 2 && own.errors == own.requests &&
         scene.answers.Sum(note.before, scene.now - kSuspectMin).requests > 0;
}

// The other version with the most replicas. Zero: there is none, or the wanted one is the older of the two and returns.
SpecHash VersionReplaced(const VersionScene& scene) {
  std::map<SpecHash, std::uint32_t> counts;
  const ServingReplica* oldest = nullptr;
  for (const ServingReplica& replica : scene.replicas) {
    if (replica.spec != scene.service.hash) ++counts[replica.spec];
    if (oldest == nullptr || replica.since_ms < oldest->since_ms) oldest = &replica;
  }
  if (oldest == nullptr) return VersionBeforeSleep(scene);
  if (oldest->spec == scene.service.hash) return {};
  const auto rank = [&](const auto& entry) { return std::pair(entry.second, entry.first == oldest->spec); };
  return std::ranges::max_element(counts, {}, rank)->first;
}

void RecordOldAnswers(const VersionScene& scene, WatchedVersion& note) {
  const AnswerCounts counts = scene.answers.Sum(note.before, scene.now - kAnswersKept);
  const AnswerCounts recent = scene.answers.Sum(note.before, scene.now - kRateSpan);
  const bool quick_errors = !ShowsSpeed(counts) || !ShowsSpeed(recent);
  const std::size_t slow_class = quick_errors ? kTimeClasses : SlowClass(counts, scene.service.spec.outliers);
  note.requests = counts.requests;
  note.failed = counts.errors;
  note.slow = SlowOf(counts, slow_class).bad;
  note.slow_class = static_cast<std::uint32_t>(slow_class);
  note.served_per_minute = ServedPerMinute(scene, note.before);
  note.rejected = counts.client_errors;
}

// A quiet site may get its first visitors during the rollout. They count only beside the new version, which then gets such
// requests too. An outage in that time must not become the record.
bool HasEarnedRecord(const VersionScene& scene, SpecHash old, Time beside_since) {
  const AnswerCounts counts = scene.answers.Sum(old, beside_since);
  return counts.requests >= kRecordRequestsMin && UnansweredOf(counts).share() < kGrossExcess;
}

WatchedVersion RecordOf(const VersionScene& scene, SpecHash old) {
  WatchedVersion note{.version = scene.service.hash,
                      .before = old,
                      .since_ms = scene.wall_ms,
                      .restarted = IsOnlyRestarted(scene, old),
                      .unproven = true};
  RecordOldAnswers(scene, note);
  if (scene.services != nullptr) RecordCallers(scene, *scene.services, note);
  return note;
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

// At night the only client may be a monitor whose URL failed under the old version too.
bool FailsAtUsualRate(const VersionScene& scene, Time from, const WatchedVersion& note) {
  if (note.failed < 2 || note.failed >= note.requests) return false;
  const AnswerRun run = NewestAnswers(scene, note.version, std::numeric_limits<std::uint32_t>::max(), from);
  if (UnansweredOf(run.counts).share() < 0.25) return false;  // It hangs, or answers 4xx.
  const double usual_per_second = note.served_per_minute / 60.0 * note.failed / (note.requests - note.failed);
  return UnansweredOf(run.counts).bad <= 1 + 2 * usual_per_second * ToSeconds(run.last_at - run.first_at);
}

// Overload does not excuse a version that only fails. One that has passed causes no queue at the usual load.
bool IsServiceOverloaded(const VersionScene& scene, const WatchedVersion& note) {
  const AnswerCounts own = scene.answers.Sum(note.version, scene.now - kRateSpan);
  return own.requests > own.errors && IsOverloaded(scene.answers, scene.now, {note.version, note.before},
                                                   note.cleared ? 0 : note.served_per_minute);
}

bool IsACallerOverloaded(const VersionScene& scene, Time began, const WatchedVersion& note) {
  return std::ranges::any_of(note.callers, [&](SpecHash caller) {
    return IsOverloaded(scene.answers, scene.now, {caller},
                        scene.answers.Sum(caller, began - 1min, began).requests);
  });
}

Decision WorseEvent(const DesiredService& service, const std::string& words) {
  return {service.on_hold ? "version.on-hold" : "version.worse",
          service.spec.name,
          words,
          {ReasonCode::kVersionCompared, service.spec.name, std::to_string(service.hash.value)}};
}

}  // namespace

bool IsLegalTransition(TrialState from, TrialState to) {
  using enum TrialState;
  switch (from) {
    case kComparing:
      return to != kComparing;
    case kWatching:
      return to != kComparing && to != kWatching;
    case kReported:
      return to == kWatching || to == kSuspended || to == kRollingBack;
    case kSuspended:
      return to == kWatching || to == kRollingBack;
    case kRollingBack:
    case kOver:
      return false;
  }
  return false;
}

bool RollsBack(const ServiceSpec& spec, const WorseAnswers& worse, bool beside_old) {
  // The old version may not be able to read what the new one has written.
  const bool only_writer = WrittenPlace(spec) && (!beside_old || spec.global);
  if (only_writer || worse.only_reported) return false;
  return spec.update.on_failure == UpdateFailure::kRollback ||
         (spec.update.on_failure == UpdateFailure::kPause && (beside_old || worse.from_the_start));
}

std::optional<VersionTrial> VersionTrial::Begin(const VersionScene& scene,
                                                const std::optional<WatchedVersion>& note) {
  const DesiredService& service = scene.service;
  if (service.spec.outliers.off || service.spec.cron || !service.fallback.empty() ||
      service.overrule != Overrule::kNone)
    return std::nullopt;
  const SpecHash old = note ? note->before : VersionReplaced(scene);
  if (!old) return std::nullopt;
  const Duration age =
      std::chrono::milliseconds(note ? std::max<WallMs>(0, scene.wall_ms - note->since_ms) : 0);
  VersionTrial trial(note ? *note : RecordOf(scene, old), scene.now - age, scene.now);
  trial.published_ = service.spec.http || !service.spec.ports.empty();
  trial.request_gap_ = RequestGapOf(scene, old);
  trial.usual_errors_ = UsualErrorsOf(scene, old);
  trial.rate_before_ = scene.answers.Sum(old, scene.now - kRateSpan).requests / ToSeconds(kRateSpan);
  if (note) trial.Resume(scene);
  return trial;
}

void VersionTrial::Enter(TrialState state) {
  HS_CHECK(IsLegalTransition(state_, state));
  state_ = state;
}

// Derives the state from the note of an earlier controller.
void VersionTrial::Resume(const VersionScene& scene) {
  const DesiredService& service = scene.service;
  const bool beside_old = Count(scene).old > 0;
  const bool rolled_out = !beside_old && scene.now - began_ >= kClearWithin;
  rate_before_ = note_.served_per_minute / 60.0;
  if (rolled_out) ends_at_ = began_ + kWatchSpan;
  if (note_.worse.empty()) {
    if (note_.cleared || rolled_out) Enter(TrialState::kWatching);
    return;
  }
  fallback_ = {service.spec.name, service.number, note_.version, note_.before, note_.worse, ""};
  const bool goes_back = RollsBack(service.spec, {.only_reported = note_.only_reported}, beside_old);
  Enter(goes_back ? TrialState::kSuspended : TrialState::kReported);
}

std::optional<WatchedVersion> VersionTrial::note() const {
  const bool has_reference = note_.requests > 0 || !note_.callers.empty();
  const bool awaits_requests = note_.unproven && !note_.restarted && (published_ || note_.first_failures > 0);
  return !is_over() && (has_reference || awaits_requests || !note_.worse.empty()) ? std::optional(note_)
                                                                                  : std::nullopt;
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

// The first replica serves alone while its first request is due, and while it fails all that it gets.
bool VersionTrial::AwaitsGoodAnswer(const VersionScene& scene, const Serving& serving) const {
  if (!note_.unproven || note_.old_failed) return false;
  if (fails_all_ && serving.fresh_measured > 0) {
    if (scene.now - first_at_ < kStickyFailuresAwaited &&
        FailsItsStickyUsers(scene, std::max(began_, excused_until_), note_))
      return true;
    return scene.now - first_at_ < GatePatienceOf(scene.service.spec);
  }
  if (!request_gap_ || *request_gap_ > kAwaitedGapMax) return false;
  if (first_at_ == kNever) return scene.now - moved_at_ < kFirstWithin;
  // A TCP connection without an answer is sampled only when its box next lists the sockets.
  const ServiceSpec& spec = scene.service.spec;
  if (!spec.http && !spec.ports.empty()) return scene.now - first_at_ < kFirstWithin;
  const Duration three_turns = *request_gap_ * 3 * (serving.old + 1);
  return scene.now - first_at_ < std::min<Duration>(kFirstWithin, 1s + three_turns);
}

void VersionTrial::Conclude(const VersionScene& scene, bool passed, const std::string& cause,
                            Outcome& outcome) {
  Enter(TrialState::kWatching);
  note_.cleared = passed;
  if (note_.cleared) note_.unproven = note_.old_failed = false;
  const ServiceSpec& spec = scene.service.spec;
  if (!spec.http && spec.ports.empty() && !HasRecord()) return;  // no door carries its work
  outcome.events.push_back(
      {note_.cleared ? "version.passed" : "version.not-judged", spec.name,
       (note_.cleared ? "no worse than before: " : "not compared with the old version: ") + cause});
}

void VersionTrial::Weigh(const VersionScene& scene, const Serving& serving, const SideBySide::Outcome& seen,
                         Outcome& outcome) {
  const bool beside = seen.old.all >= kRecordRequestsMin;
  const Proportion old = beside ? seen.old : Proportion{note_.failed, note_.requests};
  const Leaning small = LeaningOf(seen.fresh, old.share(), kSmallExcess);
  if (old.all >= kRecordRequestsMin && !seen.slow && small == Leaning::kCleared && !note_.unproven) {
    return Conclude(scene, /*passed=*/true,
                    ErrorWords(seen.fresh, old, beside ? "in the same period" : "before the rollout"),
                    outcome);
  }
  const bool measured = serving.fresh == 0 || serving.fresh_measured > 0;
  const bool comparable = serving.old_measured > 0 || note_.requests > 0;
  const bool old_fails = usual_errors_ >= 0.5;  // a fix does not wait
  const bool suspect = seen.slow || small == Leaning::kBad;
  const AnswerCounts own = scene.answers.Sum(note_.version, began_);
  const bool login = note_.unproven && !suspect && AsksForLogin(own);
  if (measured && comparable && !old_fails && !login) {
    const Duration patience = GatePatienceOf(scene.service.spec);
    const bool busy = std::max(rate_before_, RequestsPerSecond(scene)) >= kJudgedRateMin;
    const bool gross_cleared = LeaningOf(seen.fresh, old.share(), kGrossExcess) == Leaning::kCleared;
    outcome.gate = (suspect && busy && scene.now - first_at_ < patience) || AwaitsGoodAnswer(scene, serving)
                       ? RolloutGate::kFirst
                       : GateForLoad(scene, serving, gross_cleared);
  }
  if (outcome.gate != RolloutGate::kOpen || serving.old > 0 || serving.fresh == 0) return;
  std::string cause =
      "the new version got " + Plural(seen.fresh.all, "HTTP request") + ", too few for a verdict";
  if (suspect || small == Leaning::kCleared)
    cause = "the responses so far are not enough to assess the new version";
  if (login) cause = LoginWords(own);
  if (note_.unproven && note()) cause += "; monitoring of its responses continues";
  if (old_fails) cause = "the old version failed most of its requests";
  if (!measured) cause = "the boxes of the new version run a release that does not measure responses";
  Conclude(scene, /*passed=*/false, cause, outcome);
}

void VersionTrial::Condemn(const VersionScene& scene, const Serving& serving, const WorseAnswers& worse,
                           Outcome& outcome) {
  const DesiredService& service = scene.service;
  const std::string& name = service.spec.name;
  const bool in_rollout = serving.old > 0 || (state_ == TrialState::kComparing && worse.from_the_start);
  Enter(!RollsBack(service.spec, worse, serving.old > 0) ? TrialState::kReported
        : service.on_hold                                ? TrialState::kSuspended
                                                         : TrialState::kRollingBack);
  const std::string words = worse.words + " (if that is intended: homeostat deploy --force)";
  outcome.events.push_back(WorseEvent(service, words));
  fallback_ = {name,         service.number, note_.version,
               note_.before, words,          serving.first ? ReplicaName(name, serving.first) : ""};
  // `deploy` reports it. An alert follows only if the version has served for long, and beyond its first replica.
  const bool spread = serving.fresh > 1 && first_at_ != kNever && scene.now - first_at_ >= kSuspectMin;
  if (state_ == TrialState::kRollingBack && in_rollout && !spread) return;
  note_.worse = words;
  note_.only_reported = worse.only_reported;
  note_.went_back = state_ == TrialState::kRollingBack;
  note_.since_ms = scene.wall_ms;
}

void VersionTrial::ResumeRollback(const VersionScene& scene, Outcome& outcome) {
  Enter(TrialState::kRollingBack);
  note_.went_back = true;
  outcome.events.push_back(WorseEvent(scene.service, note_.worse));
}

void VersionTrial::Recover(const VersionScene& scene, Outcome& outcome) {
  Enter(TrialState::kWatching);
  outcome.events.push_back({"version.recovered", scene.service.spec.name,
                            "the new version has answered as well as the old one for 60 s"});
  note_.worse.clear();
  note_.callers.clear();
  note_.unproven = note_.old_failed = false;
  note_.cleared = true;
  excused_until_ = scene.now;
  side_by_side_.reset();
}

// The comparisons begin anew after each error of a replica that is still starting.
void VersionTrial::ExcuseSlowStarts(const VersionScene& scene) {
  for (const auto& [id, history] : scene.answers.all()) {
    if (history.spec != note_.version || history.first_at < began_) continue;
    const Duration grace = history.start.Grace(scene.service.spec.outliers, note_.restarted);
    const Time until = std::min(history.start.failed_at, history.first_at + grace);
    if (grace == 0s || until <= excused_until_) continue;
    excused_until_ = until;
    note_.starts_slowly = true;
    if (side_by_side_) side_by_side_.emplace(note_.before, until, usual_errors_);
  }
}

// Only for a version that the finding would take back. Any other is reported by the stricter comparison.
std::optional<WorseAnswers> VersionTrial::FindPartialFailure(const VersionScene& scene,
                                                             const Serving& serving) const {
  if (serving.old > 0 || first_at_ == kNever) return std::nullopt;
  auto worse =
      RecordComparison::FindPartialFailure(scene, note_, std::max(began_, excused_until_), disturbed_at_);
  return worse && RollsBack(scene.service.spec, *worse, /*beside_old=*/false) ? worse : std::nullopt;
}

SideBySide::Outcome VersionTrial::Compare(const VersionScene& scene, const Serving& serving) {
  ExcuseSlowStarts(scene);
  if (!HasRecord() && serving.old > 0 && HasEarnedRecord(scene, note_.before, first_at_))
    RecordOldAnswers(scene, note_);
  SideBySide::Outcome seen;
  if (side_by_side_ && (serving.old > 0 || state_ == TrialState::kComparing))
    seen = side_by_side_->Step(scene, note_.slow_class);
  if (note_.unproven) {
    TotalFailure::Outcome total = total_.Step(scene, serving.old > 0, excused_until_, disturbed_at_, note_);
    fails_all_ = total.fails;
    if (total.worse) seen.worse = std::move(total.worse);
  }
  if (note_.old_failed) excused_until_ = std::max(excused_until_, scene.now - kRateSpan);
  if (!seen.worse && serving.old_measured == 0 && first_at_ != kNever && HasRecord())
    seen.worse = record_.Step(scene, note_, std::max(first_at_, excused_until_), disturbed_at_,
                              state_ == TrialState::kComparing);
  if (seen.worse && note_.unproven && serving.old == 0 && FailsAtUsualRate(scene, began_, note_))
    seen.worse.reset();
  if (auto partial = FindPartialFailure(scene, serving)) seen.worse = std::move(partial);
  if (serving.old > 0 || serving.fresh == 0 || scene.changing || disturbed_at_ == scene.now ||
      IsACallerOverloaded(scene, began_, note_))
    alone_since_ = scene.now;
  if (seen.worse) {
    note_.callers.clear();
  } else if (!note_.callers.empty()) {
    seen.worse = CompareCallers(scene, std::max(alone_since_, excused_until_), note_);
  }
  return seen;
}

void VersionTrial::StepUndecided(const VersionScene& scene, const Serving& serving, Outcome& outcome) {
  // Errors that debugging causes say nothing about a version that has worked.
  if (state_ == TrialState::kWatching && scene.service.on_hold && serving.old == 0 && !note_.unproven)
    return Enter(TrialState::kOver);
  const SideBySide::Outcome seen = Compare(scene, serving);
  if (seen.worse) return Condemn(scene, serving, *seen.worse, outcome);
  if (state_ == TrialState::kComparing) Weigh(scene, serving, seen, outcome);
  const bool lacks_requests = note_.unproven && scene.now - began_ < kUnprovenWatchSpan;
  if (scene.now >= ends_at_ && !lacks_requests) Enter(TrialState::kOver);
}

void VersionTrial::StepWorse(const VersionScene& scene, const Serving& serving, Outcome& outcome) {
  if (state_ == TrialState::kSuspended) {
    if (!scene.service.on_hold) return ResumeRollback(scene, outcome);
  } else if (const auto partial = FindPartialFailure(scene, serving)) {
    return Condemn(scene, serving, *partial, outcome);
  }
  if (scene.wall_ms - note_.since_ms <= ToMs(kSuspectMin)) return;
  if (note_.callers.empty() ? RecordComparison::HasRecovered(scene, note_)
                            : HaveCallersRecovered(scene, note_))
    Recover(scene, outcome);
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
  if (scene.dependency_down || IsServiceOverloaded(scene, note_)) disturbed_at_ = scene.now;
  switch (state_) {
    case TrialState::kComparing:
    case TrialState::kWatching:
      StepUndecided(scene, serving, outcome);
      break;
    case TrialState::kReported:
    case TrialState::kSuspended:
      StepWorse(scene, serving, outcome);
      break;
    case TrialState::kRollingBack:
    case TrialState::kOver:
      break;
  }
  const bool falls_back = state_ == TrialState::kRollingBack;
  outcome.compares = serving.fresh > 0 && (falls_back || outcome.gate != RolloutGate::kOpen);
  if (scene.service.spec.update.on_failure == UpdateFailure::kContinue) return {.events = outcome.events};
  if (!note_.worse.empty() && serving.old > 0) outcome.gate = RolloutGate::kFirst;
  if (falls_back) {
    fallback_.revision = scene.service.number;
    outcome.gate = RolloutGate::kFirst;
    outcome.fallback = fallback_;
  }
  return outcome;
}

}  // namespace hs
