#include "core/health/outlier_excuses.h"

#include <algorithm>
#include <map>

namespace hs {
namespace {

constexpr Duration kStickyFailsFor = 10s;
constexpr Duration kStickyHangsFor = 25s;  // less than kAnswersExact, which limits AnswerHistory::Overdue
constexpr std::uint32_t kWarmAnswers = 5;
constexpr std::uint32_t kAnswersToFillACache = 300;
constexpr double kImprovesDoubt = 0.01;
constexpr std::size_t kSlowBoxClasses = 2;  // a factor of 4.6

std::uint32_t CountTimed(const AnswerCounts& counts) { return SlowOf(counts, 0).all - counts.abandoned; }

bool HasGoodAnswer(const AnswerCounts& counts) { return counts.requests > counts.errors + counts.abandoned; }

Duration ServingAge(const OutlierCase& of) { return of.now - std::max(of.own.first_at, of.restarted_at); }

// Compares the last third of the replica's life with the third before it.
bool IsGettingQuicker(const OutlierCase& of, std::size_t slow_class) {
  const Duration third = ServingAge(of) / 3;
  const AnswerCounts earlier = of.own.Sum(of.now - 2 * third, of.now - third),
                     later = of.own.Sum(of.now - third);
  for (; slow_class < kTimeClasses; ++slow_class) {
    if (ChanceOfWorse(SlowOf(earlier, slow_class), SlowOf(later, slow_class)) <= kImprovesDoubt) return true;
  }
  return false;
}

// Returns 0 if the replica has responded in its last 30 s.
std::uint32_t CountWaitingAtLastResponse(const AnswerHistory& history) {
  const auto responds = [](const AnswerHistory::Entry& entry) { return CountTimed(entry.counts) > 0; };
  if (std::ranges::any_of(history.exact, responds)) return 0;
  const auto last = std::find_if(history.merged.rbegin(), history.merged.rend(), responds);
  return last == history.merged.rend() ? 0 : last->waiting;
}

// Returns the requests that have stayed open for 10 s while the replica responded to others. By Little's law, the
// response times explain a number of open requests, and these are left out.
std::uint32_t CountHeldPolls(const AnswerHistory& history) {
  constexpr Duration kHeldFor = 10s;
  const Time from = history.exact.back().at - kHeldFor;
  const AnswerCounts counts = history.Sum(from);
  if (history.exact.front().at > from || counts.timed == AnswerCounts{}.timed) return 0;
  double held = history.exact.back().waiting;
  for (auto entry = history.exact.rbegin(); entry != history.exact.rend(); ++entry) {
    held = std::min<double>(held, entry->waiting);
    if (entry->at <= from) break;
  }
  for (std::size_t i = 0; i < TimeClassOf(kHeldFor); ++i)
    held -= counts.timed[i] * ToSeconds(StartOfClass(i + 1)) / ToSeconds(kHeldFor);
  return static_cast<std::uint32_t>(std::max(0.0, held));
}

// Returns whether requests have queued for most of some span that ends now, and is longer than a second.
bool WasOverloaded(const AnswerHistory& history, Time now) {
  int balance = 0;
  for (auto entry = history.exact.rbegin(); entry != history.exact.rend(); ++entry) {
    balance += entry->crowded ? 1 : -1;
    if (balance > 0 && now - entry->at >= 1s) return true;
  }
  return false;
}

}  // namespace

bool MayBeItsUsers(const OutlierCase& of, Symptom symptom) {
  if (!of.sticky) return false;
  if (symptom == Symptom::kErrors) return HasGoodAnswer(of.own.Sum(of.now - kStickyFailsFor));
  const Time from = of.now - kStickyHangsFor;
  if (CountTimed(of.own.Sum(from)) > 0) return true;
  return of.own.Overdue(kStickyHangsFor) == 0 && of.own.Sum(from - 1min, from).abandoned == 0;
}

// Doors prefer idle replicas, so a replica falls silent once it holds the most polls.
// Polls of a known kind are left out of the samples. This covers plain TCP, and polls that have never ended.
bool MayOnlyHoldPolls(const OutlierCase& of, Time from) {
  if (of.own.Sum(from).requests > 0) return false;
  std::uint32_t polls = CountWaitingAtLastResponse(of.own);
  // With sticky sessions, a replica may get nothing but polls.
  if (of.sticky) {
    for (const AnswerHistory* peer : of.peers) polls += CountHeldPolls(*peer);
  }
  return of.own.MayWaitForPolls(polls);
}

// A cold cache is slow from the replica's start. Requests fill it, so few requests take longer than the warmup.
bool MayBeCold(const OutlierCase& of, const OutlierEvidence& found, Time from) {
  const Proportion before = SlowOf(of.own.Sum(of.restarted_at, from), found.slow_class);
  if (before.all >= kWarmAnswers && before.share() <= found.peers.share() + 0.2) return false;
  if (ServingAge(of) < WarmupOf(of.policy)) return true;
  if (of.policy.warmup != 0s || ServingAge(of) >= kAnswersKept || CountTimed(of.own.Sum(from)) == 0)
    return false;
  return CountTimed(of.own.Sum(of.restarted_at)) < kAnswersToFillACache ||
         IsGettingQuicker(of, found.slow_class);
}

// On a slower box, no replica has ever been much quicker. Doors already send fewer requests there.
bool MayBeItsBox(const OutlierCase& of, const OutlierEvidence& found, Time from) {
  if (of.policy.slower != 0) return false;
  const auto is_quick = [&](const AnswerCounts& counts) {
    const Proportion slow = SlowOf(counts, found.slow_class - 1);
    return slow.all >= kWarmAnswers && slow.share() < 0.5;
  };
  const auto is_quick_here = [&](const AnswerHistory* peer) {
    return std::ranges::count(of.peers_elsewhere, peer) == 0 && is_quick(peer->Sum(of.now - kAnswersExact));
  };
  if (is_quick(of.own.Sum(Time{}, from)) || std::ranges::any_of(of.peers, is_quick_here)) return false;
  const std::size_t too_slow = std::min(found.slow_class + kSlowBoxClasses, kTimeClasses - 1);
  const Proportion lately = SlowOf(of.own.Sum(of.now - 10s), too_slow);
  return lately.all > 0 && lately.share() < 0.8;
}

// A queue at this replica alone may also be the work of its sickness.
bool MayShareAnOverload(const OutlierCase& of, Time from) {
  return CountTimed(of.own.Sum(from)) > 0 && std::ranges::any_of(of.peers, [&](const AnswerHistory* peer) {
           return WasOverloaded(*peer, of.now);
         });
}

std::uint32_t CountUsualForTheirKind(const OutlierCase& of, std::size_t slow_class, Time from) {
  std::map<std::uint32_t, AnswerCounts> own, peers;
  of.own.SumKinds(from, own);
  for (const AnswerHistory* peer : of.peers) peer->SumKinds(of.now - kAnswersExact, peers);
  std::uint32_t usual = 0;
  for (const auto& [kind, counts] : own) {
    const auto reference = peers.find(kind);
    if (reference == peers.end()) continue;
    const std::size_t slow_for_kind = std::max(slow_class, SlowClass(reference->second, of.policy));
    usual += SlowOf(counts, slow_class).bad - SlowOf(counts, slow_for_kind).bad;
  }
  return usual;
}

bool MayStillBeStarting(const OutlierCase& of) {
  return ServingAge(of) < WarmupOf(of.policy) && !HasGoodAnswer(of.own.Sum(of.restarted_at));
}

}  // namespace hs
