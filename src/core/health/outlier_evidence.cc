#include "core/health/outlier_evidence.h"

#include <algorithm>

#include "core/health/outlier_excuses.h"

namespace hs {
namespace {

// A sample covers 0.3 s. Short windows find a total failure quickly, and long ones find a partial one.
constexpr Duration kOutlierWindows[] = {800ms, 1100ms, 1400ms, 1700ms, 2300ms, 3500ms, 6s, 12s, 28s};
constexpr Duration kSampleSpan = 300ms;
constexpr std::uint32_t kErrorGapPermille = 100;
constexpr double kOddsRatioLeast = 4;
constexpr double kSlowShareLeast = 0.6;
constexpr double kLooksPerDoubt = 1000;
constexpr double kRelapseDoubt = 0.01;
constexpr Duration kErrorRunLeast = 10s;

// Requests that began after `from` and still wait count as slow. Older ones may be long polls.
Proportion BadOf(const AnswerHistory& history, const OutlierEvidence& terms, Time from, Time to = kNever) {
  const AnswerCounts counts = history.Sum(from, to);
  if (terms.symptom == Symptom::kErrors) return ErrorsOf(counts);
  const Proportion slow = SlowOf(counts, terms.slow_class);
  const Time newest = history.exact.back().at;
  if (newest <= from || newest > to) return slow;
  const std::uint32_t overdue = history.Overdue(StartOfClass(terms.slow_class));
  const std::uint32_t recent = overdue - std::min(overdue, history.Overdue(newest - from));
  return {slow.bad + recent, slow.all + recent};
}

// Zero where the peers are too slow for any class to be slower.
std::size_t SlowClassAmong(const OutlierCase& of, Time from) {
  AnswerCounts usual, recent;
  for (const AnswerHistory* peer : of.peers) {
    const AnswerCounts counts = peer->Sum(from);
    if (!ShowsSpeed(counts)) continue;
    AddTo(usual, peer->Sum(of.now - kAnswersExact));
    AddTo(recent, counts);
  }
  const std::size_t slow = std::max(SlowClass(usual, of.policy), SlowClass(recent, of.policy));
  return slow < kTimeClasses ? slow : 0;
}

bool IsClearlyWorse(const OutlierCase& of, Symptom symptom, double own, double peers) {
  if (own * (1 - peers) < kOddsRatioLeast * peers * (1 - own)) return false;
  if (symptom == Symptom::kSlow) return own >= kSlowShareLeast && peers <= own / 3;
  const std::uint32_t gap = of.policy.errors_permille == 0 ? kErrorGapPermille : of.policy.errors_permille;
  return own - peers >= gap / 1000.0;
}

std::optional<OutlierEvidence> CompareSince(const OutlierCase& of, Symptom symptom, Time from, double doubt) {
  const Time peers_from = std::min(from, of.now - kOutlierWindows[0]) - kSampleSpan;
  OutlierEvidence found{.symptom = symptom};
  if (symptom == Symptom::kSlow) {
    found.slow_class = SlowClassAmong(of, peers_from);
    if (found.slow_class == 0) return std::nullopt;
  }
  found.own = BadOf(of.own, found, from);
  if (found.own.bad < 2) return std::nullopt;
  // The peers' share includes such answers too, so they stay in the comparison.
  if (symptom == Symptom::kSlow &&
      found.own.bad < CountUsualForTheirKind(of, found.slow_class, from) + kSlowShareLeast * found.own.all)
    return std::nullopt;
  found.peers = PeersSince(of, found, peers_from);
  if (!IsClearlyWorse(of, symptom, found.own.share(), found.peers.share())) return std::nullopt;
  if (ChanceOfWorse(found.own, found.peers) > doubt) return std::nullopt;
  if (MayBeItsUsers(of, symptom)) return std::nullopt;
  return found;
}

// Trouble that begins everywhere at once shows here first, since the peers' samples are older. So the replica must have been
// worse before its newest sample than the peers are in theirs.
bool PrecedesPeers(const OutlierCase& of, const OutlierEvidence& found, Time from) {
  Proportion newest;
  for (const AnswerHistory* peer : of.peers) {
    const Proportion last = BadOf(*peer, found, std::max(from, peer->exact.back().at - kSampleSpan / 2));
    newest = {newest.bad + last.bad, newest.all + last.all};
  }
  const Proportion early = BadOf(of.own, found, from, of.now - kSampleSpan / 2);
  const bool only_waits = found.symptom == Symptom::kSlow && early.all == 0;
  return newest.all > 0 && IsClearlyWorse(of, found.symptom, only_waits ? 1 : early.share(), newest.share());
}

// Most replicas are well, and this spares them the comparisons.
bool MayShow(const AnswerCounts& counts, std::uint32_t waiting, Symptom symptom) {
  if (symptom == Symptom::kErrors) return counts.errors >= 2;
  const Proportion slow = SlowOf(counts, 1);
  return slow.bad + waiting >= std::max(2.0, kSlowShareLeast * slow.all);
}

// Doors prefer replicas with few open requests. One that hangs gets the next only when a client gives up, which may take minutes.
// So all the time since its last answer is a window too.
std::vector<Time> WindowsOf(const OutlierCase& of) {
  std::vector<Time> starts;
  for (const Duration window : kOutlierWindows) starts.push_back(of.now - window);
  const auto is_silent = [&](Time from) { return of.own.Sum(from).timed == AnswerCounts{}.timed; };
  if (!is_silent(starts.back())) return starts;
  const auto last = std::ranges::find_if(of.own.merged, is_silent, &AnswerHistory::Entry::at);
  if (last != of.own.merged.end()) starts.push_back(last->at);
  return starts;
}

// With few requests, no window has enough of them for repeated looks. An unbroken run of errors is a single look.
std::optional<OutlierEvidence> FindErrorRun(const OutlierCase& of, Time since) {
  Time first_error = kNever;
  const auto extend = [&](const std::deque<AnswerHistory::Entry>& entries) {
    for (auto entry = entries.rbegin(); entry != entries.rend(); ++entry) {
      if (entry->at <= since || entry->counts.requests > entry->counts.errors) return false;
      if (entry->counts.errors > 0) first_error = entry->at;
    }
    return true;
  };
  if (extend(of.own.exact)) extend(of.own.merged);
  if (first_error > of.now - kErrorRunLeast) return std::nullopt;
  const auto found = CompareSince(of, Symptom::kErrors, first_error - 1ms, DoubtOf(of.policy));
  return found && found->peers.bad == 0 ? found : std::nullopt;
}

}  // namespace

Proportion PeersSince(const OutlierCase& of, const OutlierEvidence& evidence, Time from) {
  Proportion sum;
  for (const AnswerHistory* peer : of.peers) {
    if (evidence.symptom == Symptom::kSlow && !ShowsSpeed(peer->Sum(from))) continue;
    const Proportion one = BadOf(*peer, evidence, from);
    sum = {sum.bad + one.bad, sum.all + one.all};
  }
  return sum;
}

std::optional<OutlierEvidence> FindOutlier(const OutlierCase& of, Time since) {
  const double doubt = DoubtOf(of.policy);
  for (const Time start : WindowsOf(of)) {
    const Time from = std::max(since, start);
    const AnswerCounts counts = of.own.Sum(from);
    for (const Symptom symptom : {Symptom::kErrors, Symptom::kSlow}) {
      if (!MayShow(counts, of.own.exact.back().waiting, symptom)) continue;
      const auto found = CompareSince(of, symptom, from, doubt);
      if (!found || !PrecedesPeers(of, *found, from)) continue;
      if (symptom == Symptom::kSlow && (MayOnlyHoldPolls(of, from) || MayBeCold(of, *found, from) ||
                                        MayBeItsBox(of, *found, from) || MayShareAnOverload(of, from)))
        continue;
      // The peers' last 30 s are the larger sample. Their recent answers may be the better ones, after a shared outage.
      const double chance =
          std::min(ChanceOfWorse(found->own, found->peers),
                   ChanceOfWorse(found->own, PeersSince(of, *found, of.now - kAnswersExact)));
      if (chance <= doubt / kLooksPerDoubt) return found;
    }
  }
  return FindErrorRun(of, since);
}

std::optional<OutlierEvidence> FindRelapse(const OutlierCase& of, Time since, Symptom symptom) {
  return CompareSince(of, symptom, since, std::min(kRelapseDoubt, 10 * DoubtOf(of.policy)));
}

}  // namespace hs
