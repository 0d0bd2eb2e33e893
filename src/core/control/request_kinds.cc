#include "core/control/request_kinds.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace hs {
namespace {

// Times are seconds.
constexpr double kFlowMemory = 2;
// The age of an unfinished answer, over that of one that ends: a half in steady traffic, and the same in a wave.
constexpr double kUnfinishedAge = 2.0 / 3;
constexpr double kOverdueTimes = 10;
constexpr double kNewCrowd = 16;  // So many requests of a new kind may be long polls that connect at once.
constexpr double kUsualMemory = 60;
constexpr double kPlainPace = 200, kPlainSeconds = 0.025;

}  // namespace

bool KindsTick::IsBypassed() const {
  return timed > 0 || std::ranges::any_of(kinds, [](const auto& kind) { return kind.second.timed > 0; });
}

bool KindsTick::IsFilledByPort() const { return IsBypassed() && IsProcessorFull(cores, cores_most); }

double RequestKinds::usual() const { return normal_sum_ > 0 ? normal_squares_ / normal_sum_ : 0; }

bool RequestKinds::Lasts(const std::string& kind) const {
  const auto found = kinds_.find(kind);
  return found != kinds_.end() && found->second.role == Role::kLasts;
}

// Returns the prompt answers, without their normal time.
AnswerTimes RequestKinds::TakeAnswers(double now, double seconds, const KindTick& tick, Kind& kind) const {
  // Only the sum of the times of open-ended answers is known. Those that have not ended keep their share of it.
  // Otherwise the first answer of a crowd would look like a long poll.
  kind.unfinished_seconds += tick.open_ended.took;
  AnswerTimes ended{.count = tick.open_ended.count};
  if (ended.count > 0)
    ended.took = kind.unfinished_seconds * ended.count / (ended.count + kUnfinishedAge * tick.unfinished);
  kind.unfinished_seconds = tick.open == 0 ? 0 : kind.unfinished_seconds - ended.took;
  AnswerTimes answers{.count = tick.prompt - ended.count,
                      .took = std::max(0.0, tick.seconds - tick.open_ended.took)};
  const bool were_late = ended.took > kPromptSeconds * ended.count;
  if (!were_late) answers.Add(ended);
  const double late = tick.late + (were_late ? ended.count : 0);
  if (late > 0) kind.late_at = now;
  if (answers.count > 0 && std::exchange(kind.prompt_at, now) < 0) kind.first_at = now;
  if (tick.failed.count > 0) kind.failed_at = now;
  kind.latest.Scale(std::exp(-seconds / kStaysAfter));
  kind.latest.Add(answers);
  kind.flowing = kind.flowing * std::exp(-seconds / kFlowMemory) +
                 (2 * answers.took + kPromptSeconds * late) / kFlowMemory;
  // While pages fail at once, their few late answers would make them look like long polls.
  const bool fails = kind.failed_at > kind.prompt_at && now - kind.failed_at < kStaysAfter;
  if (!fails) CountLateAnswers(now, answers.count, late, kind);
  return answers;
}

bool RequestKinds::IsContended() const { return has_refused_ || looked_at_ - queued_at_ <= kStaysAfter; }

void RequestKinds::AddKinds(double now, const KindsTick& tick) {
  for (const auto& [name, measured] : tick.kinds) {
    Kind& kind = kinds_[name];
    if (measured.timed > 0 && !kind.is_timed) TakeTimeOfPort(now, tick, measured, kind);
    // The pages that the door cannot tell apart would look like a crowd of long polls.
    if (name == kFurtherKinds && kind.learned == 0 && usual() >= kQuickSeconds && whole_.HasNewPages()) {
      kind.normal = TimeOfNewPage();
      kind.learned = kQuietInside;
      kind.is_work_in_calm = true;
    }
    kind.seen_at = now;
    kind.is_upload = name.ends_with(kUploadMark);
    if (kind.is_upload && kind.role == Role::kWork) kind.role = Role::kHolds;
  }
  if (usual() < kQuickSeconds && tick.timed >= kQuickSeconds)
    RaiseUsual(std::min(kPromptSeconds, tick.timed));
}

// HAProxy counts a kind's queued requests with those inside. A request stays inside until it is answered, and free places
// are taken to go to the kinds by their share of the queue.
void RequestKinds::EstimateInside(double now, const KindsTick& tick) {
  const auto measured = [&](const std::string& name) {
    const auto found = tick.kinds.find(name);
    return found == tick.kinds.end() ? KindTick{} : found->second;
  };
  double unplaced = 0;
  for (auto& [name, kind] : kinds_) {
    const KindTick of = measured(name);
    kind.inside = std::clamp(kind.inside - of.prompt - of.late - of.failed.count, 0.0, of.open);
    unplaced += of.open - kind.inside;
  }
  double unnamed = tick.inside;
  const double admitted = unplaced > tick.queued ? 1 - tick.queued / unplaced : 0;
  for (auto& [name, kind] : kinds_) {
    kind.inside += admitted * (measured(name).open - kind.inside);
    kind.levels.Record(now, std::round(kind.inside));
    unnamed -= kind.inside;
  }
  unnamed_.Record(now, was_plain_ ? 0 : std::max(0.0, std::round(unnamed)));
}

void RequestKinds::CompareKinds(double now, const KindsTick& tick) {
  double work = 0;
  stuck_ = 0;
  has_suspect_ = false;
  for (const auto& [name, of] : tick.kinds) {
    const Kind& kind = kinds_.at(name);
    has_suspect_ = has_suspect_ || kind.probe.is_suspect();
    if (kind.role == Role::kWork || kind.is_doubted) work += of.open + of.prompt;
    if (kind.role == Role::kWork) stuck_ += kind.Stuck(now);
  }
  for (const auto& [name, of] : tick.kinds) {
    Kind& kind = kinds_.at(name);
    kind.is_lone = of.open + of.prompt < kQuietInside;
    kind.is_scattered = kind.is_lone || of.open + of.prompt < kScatteredShare * work;
  }
}

// Returns the prompt and late answers of the requests that had no place of their own, with their normal time.
AnswerTimes RequestKinds::WorkAmong(AnswerTimes prompt, const KindTick& tick, const Kind& kind) const {
  if (kind.passed > 0 || (kind.role != Role::kWork && kind.places >= tick.open)) return {};
  // The time of a long poll is no wait.
  const double late_seconds = kind.role == Role::kWork ? tick.late_seconds : 0;
  prompt.Add({.count = tick.late, .took = std::max(late_seconds, tick.late * kPromptSeconds)});
  // A new path that is late in an overload must not raise the limit.
  const bool may_have_waited = looked_at_ - queued_at_ < 1 || kind.is_scattered;
  const double unknown = may_have_waited && usual() >= kQuickSeconds ? usual() : kPromptSeconds;
  prompt.normal = prompt.count * (kind.learned > 0 ? kind.normal : unknown);
  // A failure says nothing about the normal time, and was no more work than it took.
  const double failed_normal =
      std::min(tick.failed.took, tick.failed.count * (kind.learned > 0 ? kind.normal : unknown));
  prompt.Add({tick.failed.count, failed_normal, tick.failed.took});
  if (kind.role != Role::kWork) prompt.Scale(1 - kind.places / tick.open);
  prompt.Scale(std::max(0.0, 1 - kind.probe.places() / std::max(1.0, kind.inside)));
  return prompt;
}

void RequestKinds::AddOpenRequests(double now, const std::string& name, const KindTick& tick, Kind& kind,
                                   KindsShare& share) const {
  if (tick.streams - std::exchange(kind.streams, tick.streams) >= std::max(2.0, tick.prompt / 2))
    kind.streamed_at = now;
  share.places += std::min(std::max(kind.places, kind.passed) + kind.probe.places(), tick.open);
  if (kind.role == Role::kLasts) share.lasting += kind.places;
  const double limited = tick.open - (kind.role == Role::kWork ? 0 : kind.places);
  if (kind.normal > kPresumedAfter) share.slow.Add({.count = limited, .normal = limited * kind.normal});
  if (kind.role != Role::kWork) {
    if (kind.places >= tick.open) share.orders[name].ahead = true;
    return;
  }
  if (const double wait = std::max(kStaysAfter, kOverdueTimes * kind.normal);
      kind.learned > 0 && now - kind.prompt_at >= wait)
    share.overdue += kind.levels.Standing(now, wait);
  const bool is_mistaken =
      quick_at_work_ && IsQuick(kind) &&
      kind.latest.took > std::max(kQuickSeconds, kind.normal / kQuickShare) * kind.latest.count;
  const bool is_quick = usual() >= kQuickSeconds && IsQuick(kind) && !is_mistaken && !kind.kept_pages_out;
  if (is_mistaken) share.mistaken += tick.prompt;
  // Web sockets that reconnect at once are finite in number, and each is work only once.
  if (now - kind.streamed_at < kPresumedAfter) {
    share.quick += tick.open;
  } else if (is_quick) {
    share.quick += tick.open * (1 - kind.normal / usual());
  }
  if (kind.stalled) {
    share.orders[name].open_max = static_cast<std::uint32_t>(kind.places + kQuietInside + tick.streams);
  } else if (is_mistaken || kind.kept_pages_out) {
    share.orders[name].is_work = true;
  } else if (is_quick || (has_suspect_ && kind.is_work_in_calm && kind.is_scattered)) {
    // Known pages do not wait behind a crowd that may be long polls, and their answers tell whether it is.
    share.orders[name].ahead = true;
  }
}

KindsShare RequestKinds::Step(Time time, const KindsTick& tick, bool has_refused) {
  const double now = ToSeconds(time - Time{});
  has_refused_ = has_refused;
  is_filled_by_port_ = tick.IsFilledByPort();
  const double seconds = looked_at_ == 0 ? 0 : std::max(0.0, now - looked_at_);
  looked_at_ = now;
  (tick.queued > 0 ? queued_at_ : unqueued_at_) = now;
  const bool waiting = now - queued_at_ < 1;
  const bool quiet = !waiting && inside_before_ <= kQuietInside;
  WatchProcessor(seconds, tick);
  AddKinds(now, tick);
  if (MayHoldUpOthers(tick)) held_up_at_ = now;
  EstimateInside(now, tick);
  WatchStrain(now, tick);
  const double presumed_after = PresumedAfter();
  CompareKinds(now, tick);
  whole_.Pass(now, seconds, inside_before_, usual(), has_refused);
  quick_at_work_ = AreQuickKindsAtWork();
  FindFilesThatKeepPagesOut(now);

  // A plain service answers in milliseconds, so its requests that stay are no work.
  KindsShare share{.answers = {.count = tick.untimed}, .places = unnamed_.Standing(now, kStuckAfter)};
  double normal_squares = 0, pages = 0, slowest = 0, doubted = 0, proven = 0;
  for (auto& [name, kind] : kinds_) {
    const auto found = tick.kinds.find(name);
    const KindTick measured = found == tick.kinds.end() ? KindTick{} : found->second;
    const AnswerTimes answers = TakeAnswers(now, seconds, measured, kind);
    // A scanner's paths are new too, and are answered during a lock.
    if ((kind.role == Role::kWork || kind.is_doubted) && !IsQuick(kind) && !name.ends_with(kAssetMark) &&
        answers.took >= kQuickShare * usual() * answers.count)
      whole_.TakePages(answers, kind.normal, kind.learned <= 1);
    if (SharesProcessor()) kind.unhindered = 0;
    if (answers.count > 0 && !kind.probe.is_probing() && kind.passed == 0)
      LearnNormal(now, answers, quiet, waiting, name.ends_with(kAssetMark), kind);
    share.is_new_work = share.is_new_work || IsNewWork(tick, kind);
    RaiseGuess(seconds, tick, measured, kind);
    RestoreNormal(seconds, answers, kind);
    // The first pages of an overflow wait behind those that the port has let pass.
    const bool may_follow_pages = tick.timed > 0 && kind.is_scattered && !kind.is_lone;
    // Pages that wait for a database use no more of the replica's processor than in calm.
    const bool may_be_page = tick.Computes() && kind.is_scattered;
    PromoteRole(
        now, answers,
        std::max({presumed_after, may_follow_pages ? kStaysAfter : 0, may_be_page ? kComputedMost : 0}),
        kind);
    RefuteRole(now, answers, kind);
    Probe(now, seconds, tick, measured, answers, kind);
    GrantPlaces(now, seconds, measured, answers.count, kind);
    FindPassedRequests(now, answers, kind);

    const AnswerTimes work = WorkAmong(answers, measured, kind);
    share.answers.Add(work);
    if (!IsQuick(kind)) pages += work.count;
    if (work.count > 0) normal_squares += work.normal * work.normal / work.count;
    if (kind.role == Role::kWork || kind.IsMostlyWork()) slowest = std::max(slowest, kind.normal);
    // Where each page has a path of its own, a queue of new kinds pushes the known ones out.
    if (kind.role == Role::kWork && kind.learned == 0 && measured.open > 0) slowest = kPromptSeconds;
    if (kind.stalled) queued_at_ = now;  // Its requests are refused instead.
    if (kind.is_doubted && kind.is_scattered) {
      doubted += kind.places;
      continue;
    }
    if (kind.role != Role::kWork && kind.is_scattered) proven += std::min(1.0, kind.places);
    AddOpenRequests(now, name, measured, kind, share);
    // The queue behind a new kind that may be about to get places is no backlog. One among many served pages is not about to.
    if (kind.role == Role::kWork && kind.learned == 0 && measured.open >= kNewCrowd &&
        !(kind.is_scattered && whole_.IsBusy()) && presumed_after < kOpenMemory &&
        kind.levels.Standing(now, ToSeconds(kQueueDeadline)) == 0)
      share.quick += tick.queued;
  }
  share.places += whole_.GrantDoubted(seconds, doubted, proven, tick.boxes);
  if (share.answers.count > 0) {
    stretch_ = share.answers.Stretch();
    worked_at_ = now;
    // Only time with answers ages the usual time, so it outlasts an idle night.
    const double fade = std::exp(-std::min(seconds, 1.0) / kUsualMemory);
    pages_ = pages_ * fade + pages;
    normal_sum_ = normal_sum_ * fade + share.answers.normal + 0.001 * share.answers.count;
    normal_squares_ = normal_squares_ * fade + normal_squares + 1e-6 * share.answers.count;
  }
  // After a deploy of a quicker version, the sums remember times that no kind has any more.
  // The note of a site with many pages may name only its assets, which say nothing about that.
  const bool knows_no_page = slowest < kQuickSeconds && whole_.HasNewPages();
  if (slowest > 0 && usual() > slowest && !knows_no_page) normal_squares_ = normal_sum_ * slowest;
  first_work_at_ = usual() < kQuickSeconds ? kNever : std::min(first_work_at_, now);
  pace_ = pace_ * std::exp(-seconds) + share.answers.count;
  busy_ = busy_ * std::exp(-seconds) + share.answers.normal;
  share.plain = pace_ >= kPlainPace && usual() < kPlainSeconds && share.places == 0 && !waiting;
  was_plain_ = share.plain;
  inside_before_ = tick.inside - share.places;
  if (inside_before_ < 1) sharing_ = 0;
  if (tick.Computes()) sharing_ = std::max(sharing_, inside_before_);
  Forget();
  return share;
}

// The paths that a scanner has asked for once go first.
void RequestKinds::Forget() {
  if (kinds_.size() <= kRequestKindsMax) return;
  std::vector<std::pair<double, std::string>> idle;
  for (const auto& [name, kind] : kinds_) {
    const double worth = kind.role == Role::kLasts ? kLearnedMax : kind.learned;
    if (kind.seen_at < looked_at_) idle.emplace_back(kind.seen_at + kOpenMemory * worth, name);
  }
  std::ranges::sort(idle);
  for (const auto& [worth, name] : idle) {
    if (kinds_.size() > kRequestKindsMax) kinds_.erase(name);
  }
}

}  // namespace hs
