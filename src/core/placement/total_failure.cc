#include "core/placement/total_failure.h"

#include <algorithm>
#include <limits>

#include "base/text.h"
#include "core/model/places.h"

namespace hs {
namespace {

constexpr std::uint32_t kFailuresAlone = 8;
// Decides also where the old version had too few requests for the default confidence.
constexpr std::uint32_t kFailuresEnough = 11;
// The least time from the first failure to the last. Without old replicas it exceeds a short outage,
// unless IsPlainlyBroken.
constexpr Duration kFailsBesideFor = 250ms, kFailsAloneFor = 9s, kFailsAfterOutageFor = 30s;
// Application servers answer 404 while they load an app.
constexpr Duration kRejectsFor = 15s;
// A scanner gets many 404 between two visitors. So this many of the usual good answers must be missing.
constexpr double kMissingAnswersMin = 5;
constexpr Duration kMissingAnswersWait = 100s;  // at most, so that an outage is reported within two minutes
// Longer than the time between two samples of a box.
constexpr Duration kOldSampleSkew = 400ms;

struct FailureCase {
  bool rejects = false;  // The failures are answers with 4xx.
  Proportion fresh{}, recorded{};
  Proportion beside{};  // the old version's requests in the same period
  Duration lasted{};    // from the first failure to the last
};

Proportion FailuresOfKind(const AnswerCounts& counts, bool rejects) {
  return rejects ? Proportion{counts.client_errors, counts.requests} : UnansweredOf(counts);
}

// Round robin can send every failing request of a periodic client to one replica.
bool MayFailByTurn(const VersionScene& scene, const FailureCase& of) {
  return of.recorded.share() * static_cast<double>(scene.replicas.size() + scene.old_numbers.size()) >= 0.5;
}

Duration RejectionSpan(const ServiceSpec& spec, const WatchedVersion& note) {
  const std::chrono::duration<double> missing(60 * kMissingAnswersMin / std::max(note.served_per_minute, 1U));
  return std::max({kRejectsFor, spec.health.start_period,
                   std::min(kMissingAnswersWait, std::chrono::duration_cast<Duration>(missing)),
                   note.restarted ? WarmupOf(spec.outliers) : Duration{}});
}

std::optional<WorseAnswers> WeighFailures(const ServiceSpec& spec, const FailureCase& of, bool beside) {
  const Proportion old{of.recorded.bad + of.beside.bad, of.recorded.all + of.beside.all};
  if (of.fresh.bad < (beside ? kFailuresBesideOld : kFailuresAlone) || old.all == 0 ||
      of.fresh.share() - old.share() < ErrorDifferenceOf(spec))
    return std::nullopt;
  // A short outage fails few of the old version's requests, and a long one most.
  const double tolerated = std::max(2 * of.recorded.share(), of.lasted >= kFailsAloneFor ? 0.15 : 0.0);
  if (of.beside.bad > tolerated * of.beside.all + of.fresh.bad / 8.0) return std::nullopt;
  const bool confident = ChanceOfWorse(of.fresh, old) < DoubtOf(spec.outliers);
  if (!confident && (of.fresh.bad < kFailuresEnough || old.share() > 0.2 || spec.outliers.doubt_ppm != 0))
    return std::nullopt;
  const char* const when = beside ? "before and during the rollout" : "before the rollout";
  const std::string words = of.rejects ? "the new version answered " + ProportionWords(of.fresh) +
                                             " with 404 or another 4xx, the old one " + ProportionWords(old) +
                                             " " + when
                                       : ErrorWords(of.fresh, old, when);
  return WorseAnswers{.words = words + (confident ? ConfidenceWords(spec) : ""),
                      .from_the_start = !of.rejects};
}

// For an old version without requests. Only HTTP statuses count, since scanners provoke closed connections.
std::optional<WorseAnswers> WeighWithoutRecord(const ServiceSpec& spec, const FailureCase& of,
                                               const AnswerCounts& counts) {
  if (of.fresh.bad < kFailuresEnough || of.fresh.share() < std::max(0.5, ErrorDifferenceOf(spec)) ||
      SlowOf(counts, 0).all <= counts.requests - counts.errors / 2.0 || spec.outliers.doubt_ppm != 0)
    return std::nullopt;
  return WorseAnswers{.words = "the new version failed " + ProportionWords(of.fresh) +
                               "; no request to the old one was seen in its last ten minutes",
                      .from_the_start = true};
}

// Without old replicas all users fail while the verdict waits. So status 500 decides at once, unless an outage
// had already reached the old version. The writer of a volume stays anyway, so it gains nothing from haste.
bool IsPlainlyBroken(const VersionScene& scene, const WatchedVersion& note) {
  return !WrittenPlace(scene.service.spec) &&
         HasOnlyStatus500(NewestAnswers(scene, note.version, kFailuresBesideOld).counts) &&
         ErrorsOf(NewestAnswers(scene, note.before, 1).counts).share() <= 0.25;
}

// A new login must reach all replicas. It is reported only if still nobody gets in after that.
std::optional<WorseAnswers> WeighLogin(const VersionScene& scene, const FailureCase& of, const AnswerRun& run,
                                       const WatchedVersion& note) {
  const ServiceSpec& spec = scene.service.spec;
  if (scene.changing || !scene.old_numbers.empty() ||
      scene.answers.Sum(note.before, scene.now - kRejectsFor).requests > 0 || !WeighFailures(spec, of, false))
    return std::nullopt;
  return WorseAnswers{.words = LoginWords(run.counts), .only_reported = true};
}

// For a version at which no request has ended. The door prefers idle replicas, so a replica that hangs beside
// old ones gets only one request.
TotalFailure::Outcome WeighHang(const VersionScene& scene, bool beside_old, Time from,
                                const WatchedVersion& note) {
  std::uint32_t waiting = 0, hung = 0;
  Time first_at = kNever;
  for (const ServingReplica& replica : scene.replicas) {
    const AnswerHistory* history = replica.spec == note.version ? scene.answers.Find(replica.id) : nullptr;
    if (history == nullptr) continue;
    waiting += history->exact.back().waiting;
    hung += history->Overdue(kHungRequestAge);
    first_at = std::min(first_at, std::max(from, history->first_at));
  }
  if (waiting == 0 || OldVersionWaitsToo(scene, note.before)) return {};
  const Proportion old = beside_old ? ErrorsOf(scene.answers.Sum(note.before, first_at))
                                    : Proportion{note.failed, note.requests};
  if (scene.now - first_at < WarmupOf(scene.service.spec.outliers) ||
      hung < (beside_old ? 1 : kFailuresAlone) || old.all - old.bad < kFailuresBesideOld)
    return {.fails = true};
  return {true,
          WorseAnswers{.words = "the new version got " + Plural(waiting, "request") +
                                " and answered none in " + std::to_string(ToMs(scene.now - first_at) / 1000) +
                                " s; the old one answered " + std::to_string(old.all - old.bad) +
                                (beside_old ? " in the same period" : " before the rollout"),
                       .from_the_start = true}};
}

}  // namespace

TotalFailure::Outcome TotalFailure::Step(const VersionScene& scene, bool beside_old, Time excused_until,
                                         Time disturbed_at, WatchedVersion& note) {
  const ServiceSpec& spec = scene.service.spec;
  const AnswerCounts judged = scene.answers.Sum(note.version, std::max(from_, excused_until));
  if (HasGoodAnswers(judged, note)) note.unproven = note.old_failed = false;
  if (!note.unproven) return {};
  // An old replica that stops may break connections, so only one that serves shows an outage.
  if (beside_old) note.old_failed = UnansweredOf(NewestAnswers(scene, note.before, 1).counts).share() > 0.5;
  if (disturbed_at == scene.now && (!beside_old || note.old_failed)) {
    from_ = resumed_at_ = scene.now;
    carried_ = note.first_failures = 0;
    after_outage_ = true;
  }
  const AnswerRun run = NewestAnswers(scene, note.version, std::numeric_limits<std::uint32_t>::max(), from_);
  if (note.old_failed) return {};
  if (run.counts.requests == 0) return WeighHang(scene, beside_old, from_, note);

  FailureCase of{.rejects = run.counts.client_errors > 2 * UnansweredOf(run.counts).bad};
  of.lasted = run.last_at - run.first_at;
  of.fresh = FailuresOfKind(run.counts, of.rejects);
  of.recorded = {of.rejects ? note.rejected : note.failed, note.requests};
  if (!of.rejects) {
    const Proportion since = UnansweredOf(scene.answers.Sum(note.version, resumed_at_));
    if (carried_ + since.bad > of.fresh.bad) of.fresh = {carried_ + since.bad, carried_ + since.all};
    note.first_failures = std::min(of.fresh.bad, kFailuresEnough);
  }
  of.beside = FailuresOfKind(scene.answers.Sum(note.before, run.first_at - kOldSampleSkew), of.rejects);
  if (note.requests == 0 && (of.rejects || note.restarted)) return {};
  const Proportion old_later =
      FailuresOfKind(scene.answers.Sum(note.before, run.first_at + kOldSampleSkew), of.rejects);
  if (beside_old && old_later.bad == 0 && MayFailByTurn(scene, of)) return {.fails = true};
  const bool beside = beside_old && old_later.all >= kOldRequestsMin;
  Duration span = beside ? kFailsBesideFor : after_outage_ ? kFailsAfterOutageFor : kFailsAloneFor;
  if ((!beside_old || !spec.sticky.empty()) && !after_outage_ && IsPlainlyBroken(scene, note)) span = 0s;
  if (of.rejects) span = std::max(span, RejectionSpan(spec, note));
  if (run.counts.abandoned > run.counts.errors)
    span = std::max(span, WarmupOf(spec.outliers));  // a cold cache
  if (FailuresOfKind(judged, of.rejects).bad == 0 || of.lasted < span) return {.fails = true};
  if (!beside_old) of.beside = {};
  if (of.recorded.all + of.beside.all == 0) return {true, WeighWithoutRecord(spec, of, run.counts)};
  if (of.rejects && AsksForLogin(run.counts))
    return {true, beside_old ? std::nullopt : WeighLogin(scene, of, run, note)};
  return {true, WeighFailures(spec, of, beside)};
}

}  // namespace hs
