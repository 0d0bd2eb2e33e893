// The part of RequestKinds that decides which kinds last, and how many places their requests get beyond the limit.
#include <algorithm>
#include <cmath>

#include "core/control/request_kinds.h"

namespace hs {
namespace {

// Times are seconds.
constexpr double kStayedGrowth = 8;
constexpr double kTricklePauses = 4;
constexpr double kSeenWithin = 1.25;  // An idle box sees new requests only with its load, once a second.
constexpr double kRefutingAnswers = 20, kRefutingEach = 4;  // in all, and for each request inside
constexpr double kLateShare = 0.1;  // of a kind's answers, from which on it is not mostly work
constexpr double kSettledAfter = 3;
// Pages that a queue lets in together make each other wait for less than kStrainedSeconds.
constexpr double kStalledLeast = 0.5, kStrainedSeconds = 1, kStrainLasts = 3;
constexpr double kExplainedShare = 0.5;  // of a core or a worker
constexpr double kProbedShare = 0.2;     // of the limit, from which on a kind is worth a probe
// One busy second, as when a few visitors come together, marks a callee for 3 s (ComputingWatch).
constexpr double kOtherWorkAfter = 3.5, kOtherWorkMemory = 300;

}  // namespace

bool RequestKinds::Kind::IsMostlyWork() const {
  return prompt_count >= kQuietInside && std::max(normal, former) >= kQuickSeconds && is_settled &&
         late_count <= kLateShare * prompt_count;
}

double RequestKinds::Kind::Stayed(double now, double seconds) const {
  return levels.Standing(now, seconds) - flowing;
}

double RequestKinds::Kind::StuckAfter() const { return std::max(kStuckAfter, kStalledTimes * normal); }

double RequestKinds::Kind::Stuck(double now) const {
  return learned > 0 ? std::clamp(Stayed(now, StuckAfter()), 0.0, kPresumedMax) : 0;
}

void RequestKinds::CountLateAnswers(double now, double prompt, double late, Kind& kind) const {
  if (IsContended()) {
    if (kind.role != Role::kWork && !kind.IsMostlyWork()) return;
    // The late answers of a lock come together, and count once. Those of long polls go on between prompt ones.
    const bool goes_on = now - kind.late_counted_at >= kStaysAfter && kind.prompt_at > kind.late_counted_at;
    late = late > 0 && goes_on ? 1 : 0;
  }
  if (late > 0) kind.late_counted_at = now;
  const double fade = std::exp(-(prompt + late) / (2 * kLearnedMax));
  kind.prompt_count = kind.prompt_count * fade + prompt;
  kind.late_count = kind.late_count * fade + late;
  // Requests that stay have yet to be counted.
  const bool few_stay =
      kind.prompt_count >= kQuietInside && kind.Stayed(now, kStuckAfter) <= kLateShare * kind.prompt_count;
  kind.few_stay_since = few_stay ? std::min(kind.few_stay_since, now) : kNever;
  kind.is_settled = kind.is_settled || now - kind.few_stay_since >= kSettledAfter;
}

void RequestKinds::WatchStrain(double now, const KindsTick& tick) {
  AnswerTimes pages;
  bool stalls = false;
  double inside = 0, stalled = 0;
  for (const auto& [name, of] : tick.kinds) {
    const Kind& kind = kinds_.at(name);
    if (kind.role != Role::kWork || kind.probe.has_room() || kind.passed > 0) continue;
    inside += kind.inside;
    if (kind.learned <= 1 || IsQuick(kind)) continue;
    pages.Add({of.prompt + of.late, (of.prompt + of.late) * kind.normal, of.seconds + of.late_seconds});
    const double patience = std::max(kStalledLeast, kLate * kind.normal);
    if (now - kind.prompt_at <= patience || (queued_at_ < now && now - queued_at_ <= patience)) continue;
    // Behind a queue, the requests inside are an estimate. Only those from before it are certainly inside.
    stalls = stalls || kind.levels.Standing(now, std::max(patience, now - unqueued_at_ - 1e-3)) > 0;
    stalled += kind.levels.Standing(now, std::max(kStrainedSeconds, patience));
  }
  stalls = stalls || stalled > inside / 3;
  if (pages.count > 0 && pages.Stretch() <= kTimely) {
    strained_at_ = -1e9;
  } else if (stalls || (pages.Stretch() > kLate && pages.took > kStrainedSeconds * pages.count)) {
    strained_at_ = now;
  }
  was_saturated_ = IsContended() && (was_saturated_ || (has_refused_ && busy_ >= kExplainedShare));
}

// A callee that computes for seconds while no request waits has other work. Its use then tells nothing about a crowd.
bool RequestKinds::MayWaitForCallee(const KindsTick& tick) {
  const bool is_unexplained = tick.callee_computes && looked_at_ - queued_at_ > kStaysAfter;
  callee_computes_since_ = is_unexplained ? std::min(callee_computes_since_, looked_at_) : kNever;
  if (looked_at_ - callee_computes_since_ > kOtherWorkAfter) callee_had_work_at_ = looked_at_;
  return tick.callee_computes && looked_at_ - callee_had_work_at_ > kOtherWorkMemory;
}

void RequestKinds::WatchProcessor(double seconds, const KindsTick& tick) {
  cores_ = tick.cores + (MayWaitForCallee(tick) ? 1 : 0);
  if (!IsContended())
    background_cores_ += (cores_ - background_cores_) * (1 - std::exp(-seconds / kStaysAfter));
  background_cores_ = std::min(background_cores_, cores_);
  extra_cores_ = cores_ - background_cores_;
  // An app may have a single thread. A slow dependency makes pages late too, so only the processor shows hidden work.
  const double core = tick.cores_most > 0 ? std::min(1.0, tick.cores_most) : 1;
  computes_ = extra_cores_ >= kSharedCores * core;
  has_hidden_work_ =
      computes_ && busy_ < kExplainedShare * core / tick.boxes && whole_.unserved() > kStrainedSeconds;
}

bool RequestKinds::IsStrained() const { return looked_at_ - strained_at_ < kStrainLasts; }

// Pages that share a processor all finish late, so none is answered at first. Long polls use no processor while they wait.
double RequestKinds::PresumedAfter() const {
  if (IsStrained()) return kOpenMemory;
  if (extra_cores_ >= kComputingCores) return kComputedMost;
  return std::clamp(3 * usual(), kPresumedAfter, ToSeconds(kQueueDeadline) - kSeenWithin);
}

// Not every app serves its backlog in order. A port may have let seconds of it in.
bool RequestKinds::MayBeBacklog(double now, const Kind& kind) const {
  return IsContended() && kind.is_timed && kind.normal >= kQuickSeconds && !kind.is_settled &&
         now - kind.first_at <= 2 * kStaysAfter;
}

// Returns the requests that stay while idle replicas do the kind's usual work in its usual time. Those wait for no worker.
// An answer from a cache shows nothing, and neither does one at the end of an outage.
double RequestKinds::CrowdWithoutWork(double now, const AnswerTimes& prompt, const Kind& kind) const {
  const double normal = std::max(kind.normal, kind.former), usual_work = prompt.count * normal;
  const bool is_usual = prompt.count > 0 && kGain * prompt.took >= usual_work &&
                        prompt.took <= kTimely * (usual_work + kUnnoticed);
  const bool is_idle =
      busy_ < kExplainedShare && !computes_ && !was_saturated_ && now - kind.failed_at > kStaysAfter;
  if (kind.role == Role::kLasts || !is_usual || !is_idle || kind.probe.may_delay() || MayBeBacklog(now, kind))
    return 0;
  const double crowd = kind.Stayed(now, std::max(kStuckAfter, kStalledTimes * normal));
  return crowd >= kQuietInside + kLateShare * kind.latest.count ? crowd : 0;
}

void RequestKinds::PromoteRole(double now, const AnswerTimes& prompt, double presumed_after,
                               Kind& kind) const {
  const bool is_overtaken = !kind.probe.may_delay() && kind.Stays(now) && !MayBeBacklog(now, kind) &&
                            prompt.took < prompt.count * kPromptSeconds / 4;
  const double crowd = CrowdWithoutWork(now, prompt, kind);
  kind.late_count = std::max(kind.late_count, crowd);
  kind.overtaken = kind.overtaken || (is_overtaken && !(IsContended() && kind.IsMostlyWork()));
  if (kind.role != Role::kWork) {
    if (kind.late_at == now && (kind.overtaken || kind.learned == 0)) kind.role = Role::kLasts;
    return;
  }
  kind.stayed_at = now;
  // Several kinds of long polls are scattered too. Their early answers are late, but keep no worker busy.
  if (kind.is_lone || (kind.is_scattered && whole_.IsBusy()))
    presumed_after = std::max(presumed_after, whole_.late_page_takes());
  const bool hardly_answered = kind.learned <= 1 && kind.Stayed(now, presumed_after) >
                                                        0.75 * kind.levels.Standing(now, presumed_after);
  const bool late_again = kind.Stays(now) && now - queued_at_ > kStaysAfter &&
                          now - kind.late_at > kStaysAfter && now - kind.late_at < 60;
  if (hardly_answered || is_overtaken || late_again || crowd > 0) kind.role = Role::kHolds;
  kind.is_doubted = hardly_answered && (kind.is_lone || (kind.is_scattered && whole_.WasStormed())) &&
                    usual() >= kQuickSeconds && whole_.HasNewPages();
}

void RequestKinds::RefuteRole(double now, const AnswerTimes& prompt, Kind& kind) const {
  // A role is refuted only when its requests have had the time to stay. Polls of a few seconds are late without that.
  if (kind.Stays(now) || kind.late_at == now) kind.stayed_at = now;
  kind.refuting = now - kind.stayed_at < 2 * kStaysAfter ? 0 : kind.refuting + prompt.count;
  // In an overload, a request that seems to stay may be waiting in the queue.
  const bool was_passed = has_refused_ ? kind.late_at == now && whole_.unserved() < kPromptSeconds
                                       : kind.levels.Standing(now, whole_.unserved() + kPresumedAfter) > 0;
  kind.is_doubted = kind.is_doubted && !was_passed && !whole_.HasDoubtedTooLong();
  // The early answers of a crowd that reconnects come before any of its requests has stayed.
  const bool is_refuted =
      kind.refuting >= std::max(kRefutingAnswers, kRefutingEach * (kind.inside - kQuietInside)) &&
      (kind.role == Role::kHolds || now - kind.late_at > kOpenMemory);
  if (is_refuted || (kind.is_doubted && prompt.count > 0)) {
    kind.role = Role::kWork;
    kind.overtaken = kind.is_doubted = false;
    kind.usual_open = 0;
  }
}

void RequestKinds::Probe(double now, double seconds, const KindsTick& tick, const KindTick& measured,
                         const AnswerTimes& prompt, Kind& kind) const {
  // A kind that is proven to last needs no other places.
  if (kind.role == Role::kLasts && kind.places >= measured.open) kind.probe = {};
  const double limited = kind.inside - kind.places - (kind.probe.has_room() ? kind.probe.places() : 0);
  // An overload counts too few late answers for this.
  if (!IsContended() && kind.learned > kQuietInside) kind.is_work_in_calm = kind.IsMostlyWork();
  ProbeTick probed{
      .seconds = std::min(seconds, 1.0),
      .inside = kind.inside,
      .answers = measured.prompt + measured.late,
      .normal = kind.role == Role::kWork ? kind.normal : 0,
      .is_held_back = now - queued_at_ < 1 && limited > kProbedShare * std::max(0.0, inside_before_),
      .is_calm = !IsContended(),
      .may_begin = !kind.is_work_in_calm && !MayBeBacklog(now, kind) && extra_cores_ < kSharedCores};
  if (probed.is_held_back) probed.others = OtherWork(tick, kind);
  if (prompt.count > 0) {
    const double took = prompt.took / prompt.count, crowd = kind.levels.Standing(now, took + kStuckAfter);
    probed.took_each = crowd > 0 ? took / crowd : 0;
  }
  kind.probe.Step(probed);
}

AnswerTimes RequestKinds::OtherWork(const KindsTick& tick, const Kind& kind) const {
  AnswerTimes answers;
  for (const auto& [name, of] : tick.kinds) {
    const Kind& other = kinds_.at(name);
    if (&other == &kind || !other.IsMostlyWork() || other.learned <= kGuessed) continue;
    answers.Add({of.prompt + of.late, (of.prompt + of.late) * other.normal, of.seconds + of.late_seconds});
  }
  return answers;
}

// Pages that pass the requests of a known kind do not wait for them, so those take no part of the limit.
void RequestKinds::FindPassedRequests(double now, const AnswerTimes& prompt, Kind& kind) const {
  const double wait = kind.StuckAfter();
  const double passed_after = whole_.unserved() + std::max(kPresumedAfter, wait);
  const bool is_passed = now - kind.prompt_at > passed_after && kind.levels.Standing(now, passed_after) > 0;
  // Its requests may keep pages out for a moment, so only late pages or quick answers of its own end that.
  const bool stays_passed = kind.passed > 0 && prompt.took >= wait * prompt.count && !IsStrained() &&
                            whole_.unserved() < 3 * kStaysAfter;
  // In a storm, the kind may be working off a backlog of its own.
  const bool is_apart = (is_passed || stays_passed) && (kind.stalled || !has_refused_);
  kind.passed = kind.role == Role::kWork && kind.learned > kGuessed && is_apart
                    ? std::min(kPresumedMax, kind.levels.Standing(now, wait))
                    : 0;
}

// Returns the places of a kind that lasts. A storm may have its path, so requests beyond its usual crowd earn theirs by staying.
double RequestKinds::PlacesOfCrowd(double now, const KindTick& tick, double prompt, bool is_answered,
                                   const Kind& kind) const {
  // The handshakes of new clients are answered promptly, and their polls need places before they have stayed.
  const double counted = kind.is_upload || (is_answered && !IsContended()) ? 0 : kind.usual_open;
  const double usual = std::max(UsualPlaces(kind.usual_open),
                                counted + kStayedGrowth * (kind.Stayed(now, kStaysAfter) - counted));
  // Pages that share a processor are answered in waves, with seconds between them.
  const double beyond = kind.usual_open + 2;
  const bool has_stayed =
      (kind.Stayed(now, kPresumedAfter) >= beyond && !computes_ && !IsStrained()) ||
      (kind.levels.Standing(now, kPresumedAfter) >= beyond && now - kind.prompt_at > kStaysAfter);
  const bool grows = kind.usual_open < 1 || kind.is_upload ? !is_answered : has_stayed;
  if (!grows) return std::min(tick.open, std::max(usual, kind.places - prompt));
  const double stayed = now - worked_at_ < kStaysAfter ? kind.levels.Standing(now, kStuckAfter) : 0;
  return std::min(tick.open, usual + kPresumedMax + stayed);
}

void RequestKinds::GrantPlaces(double now, double seconds, const KindTick& tick, double prompt,
                               Kind& kind) const {
  const bool lasts = kind.role != Role::kWork, is_work = !lasts || kind.IsMostlyWork();
  const bool is_answered = now - kind.prompt_at < std::max(1.0, kGain * kind.normal);
  if (lasts) kind.usual_open *= std::exp(-seconds / kOpenMemory * (tick.open > 0));
  if (!is_work && !kind.is_upload && (has_hidden_work_ || (kind.is_scattered && IsStrained()))) {
    kind.places =
        std::min(tick.open, std::max(UsualPlaces(kind.usual_open), kind.places - prompt - tick.late));
    kind.stalled = false;
    return;
  }
  if (lasts && (is_work ? is_answered && !IsContended() : now - queued_at_ > kStaysAfter))
    kind.usual_open = std::max(kind.usual_open, kind.levels.Standing(now, kStaysAfter));
  if (lasts && (!is_work || (is_answered && !IsContended()))) {
    kind.places = PlacesOfCrowd(now, tick, prompt, is_answered, kind);
    kind.stalled = false;
    return;
  }
  // A kind that hangs would keep the others out. So its requests get places one by one, and few new ones follow them.
  const double pause = kStalledTimes * std::max(kind.normal, kQuickSeconds / 4);
  const double wait = kind.StuckAfter();
  const double silence = now - std::max({kind.prompt_at, kind.late_at, kind.failed_at});
  const double stuck = kind.Stuck(now);
  // A lock hangs all kinds, so while no page is served they share the pace of one.
  const double pace = (stuck < stuck_ && whole_.unserved() >= 1 ? stuck / stuck_ : 1) / pause;
  // Each further place then lets a request in, which the replicas must work off when the hang ends.
  const bool trickles = kind.stalled && kind.places + kQuietInside >= stuck;
  // The first pages of an overflow share the processor with seconds of work that the port has let pass.
  const bool hangs =
      silence >= wait && (!is_filled_by_port_ || kind.levels.Standing(now, kPromptSeconds) > 0);
  kind.places = std::min(stuck, kind.places + (hangs ? seconds * pace / (trickles ? kTricklePauses : 1) : 0));
  if (lasts) kind.places = std::max(kind.places, std::min(tick.open, UsualPlaces(kind.usual_open)));
  const double deadline = std::max(ToSeconds(kQueueDeadline), wait);
  kind.stalled = stuck > 0 && silence >= deadline && kind.levels.Standing(now, deadline) > 0 &&
                 (kind.stalled || queued_at_ == now);
}

}  // namespace hs
