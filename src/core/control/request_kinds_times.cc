// The part of RequestKinds that learns each kind's normal time, and which kinds are quick.
#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/request_kinds.h"

namespace hs {
namespace {

constexpr double kFormerMemory = 600;  // seconds
constexpr double kBusyLeast = 0.75;    // workers

}  // namespace

// Work that is answered in its known normal time keeps no other request waiting.
bool RequestKinds::MayHoldUpOthers(const KindsTick& tick) const {
  const auto is_in_doubt = [this](const auto& entry) {
    const auto& [name, of] = entry;
    const Kind& kind = kinds_.at(name);
    const AnswerTimes work{of.prompt + of.late, of.prompt * kind.normal, of.seconds + of.late_seconds};
    return work.count > 0 && kind.role == Role::kWork && kind.learned > 0 &&
           (kind.learned <= kGuessed || work.Stretch() > kTimely);
  };
  return has_refused_ || SharesProcessor() || std::ranges::any_of(tick.kinds, is_in_doubt);
}

double RequestKinds::TimeOfNewPage() const {
  return pages_ > 0 ? std::min(usual(), normal_sum_ / pages_) : usual();
}

// Returns the normal time of a kind whose first answers came while requests waited.
double RequestKinds::GuessNormal(const Kind& kind, bool is_asset) const {
  const double first = kind.latest.took / kind.latest.count;
  if (kind.unhindered > 0) return first;
  // An asset may have waited behind pages.
  if (is_asset && usual() >= kQuickSeconds) return std::min(first, kQuickShare * kQuickShare * usual());
  const bool follows_others = first_work_at_ < kind.first_at;
  // New paths in an overload must not raise the limit.
  if (kind.is_scattered && usual() >= kQuickSeconds)
    return std::min(first, follows_others ? TimeOfNewPage() : usual());
  return follows_others ? std::min(first / std::max(1.0, stretch_), usual()) : first;
}

void RequestKinds::LearnNormal(double now, const AnswerTimes& answers, bool quiet, bool waiting,
                               bool is_asset, Kind& kind) {
  const double mean = answers.took / answers.count;
  if (kind.learned == 0 && now - std::exchange(held_up_at_, now) > mean / 2 && first_work_at_ < now &&
      !kind.is_scattered)
    kind.unhindered = mean;
  // Requests that waited for the first ones take twice as long. Later ones that are as quick in a crowd show room for it.
  const bool is_first = now - kind.first_at <= (kind.unhindered > 0 ? 0.8 * kind.unhindered : 1);
  if (now - kind.first_at > kind.unhindered && mean < kTimely * kind.unhindered &&
      kind.inside > kQuietInside) {
    kind.unhindered = 0;
    kind.learned = std::max(kind.learned, kGuessed);
  }
  // Until then, what a queue has let in may have waited inside. A quick first answer may have been quick by chance.
  const bool was_let_in = kind.unhindered > kStuckAfter && now - mean - queued_at_ < kStuckAfter;
  if (was_let_in || (kind.is_scattered && kind.learned < kLearnedMax && usual() >= kQuickSeconds &&
                     whole_.WasHeldUp(mean))) {
    waiting = true;
    quiet = false;
  }
  if (waiting && kind.learned <= 1 && is_first) {
    kind.normal = GuessNormal(kind, is_asset);
    kind.learned = 1;
    if (kind.unhindered > 0 && kind.inside + answers.count > inside_before_ / 2) RaiseUsual(kind.normal);
  } else if (quiet || (!waiting && kind.learned < (has_refused_ ? kQuietInside : kLearnedMax))) {
    // Requests that share a processor make each other slower, so those that were alone outweigh them.
    const double weight = answers.count / std::pow(std::clamp(sharing_, 1.0, kQuietInside), 3);
    const double weights = kind.learned * kind.weight + weight;
    kind.normal += (mean - kind.normal) * weight / weights;
    kind.weight = weights / (kind.learned + answers.count);
    kind.learned = std::min(kLearnedMax, kind.learned + answers.count);
  } else if (kind.learned == 1 && kind.role == Role::kWork && kind.latest.count >= 2 * kQuietInside) {
    kind.learned = kGuessed;
  } else if (kind.latest.count >= std::min(kind.learned, kLearnedMax / 2) &&
             1.5 * (kind.latest.took + kind.inside * kind.normal) < kind.latest.count * kind.normal) {
    // The quickest answers of a burst come first, so the requests that are still inside count too.
    kind.normal = kind.latest.took / kind.latest.count;
  }
}

bool RequestKinds::IsNewWork(const KindsTick& tick, const Kind& kind) const {
  return IsContended() && extra_cores_ >= kSharedCores && kind.learned <= kGuessed &&
         kind.role == Role::kWork && kind.inside > tick.inside / 2;
}

// A new page may be far dearer than the usual ones. It takes at least the processor time that its requests have had.
void RequestKinds::RaiseGuess(double seconds, const KindsTick& tick, const KindTick& measured, Kind& kind) {
  if (!IsContended()) kind.filled = {};
  if (!IsNewWork(tick, kind)) return;
  // A request uses one core at a time, but the box may have more than one.
  const double cores = std::min(1.0, cores_) * kind.inside / std::max(kind.inside, tick.inside);
  kind.filled.Add({.count = measured.prompt + measured.late + measured.failed.count,
                   .took = std::min(seconds, 1.0) * cores});
  const double least = std::min(kPromptSeconds, kind.filled.took / (kind.filled.count + kind.inside));
  if (kind.learned == 0 || least <= kind.normal) return;
  kind.normal = least;
  RaiseUsual(least);
}

// A cache or a maintenance page makes a kind quick for a while. Full replicas have a busy worker, so the normal times are
// too short if they add up to less.
void RequestKinds::RestoreNormal(double seconds, const AnswerTimes& answers, Kind& kind) {
  kind.former *= std::exp(-seconds / kFormerMemory);
  if (kind.learned > kQuietInside) kind.former = std::max(kind.former, kind.normal);
  const bool is_full = inside_before_ > kQuietInside || queued_at_ == looked_at_;
  // Pages that share a processor give no answer for long.
  const bool is_slow = answers.count > 0
                           ? 1.5 * answers.took > kind.former * answers.count
                           : looked_at_ - std::max(kind.prompt_at, kind.failed_at) > kind.former &&
                                 kind.levels.Standing(looked_at_, kind.former) > 0;
  if (!is_full || !is_slow || busy_ >= kBusyLeast || kind.normal >= kQuickShare * kind.former) return;
  kind.normal = kind.former;
  kind.latest = answers;
  RaiseUsual(kind.normal);
}

// What the door has learned in an overflow is less true: those requests waited behind the ones that the port had let pass.
void RequestKinds::TakeTimeOfPort(double now, const KindsTick& tick, const KindTick& measured, Kind& kind) {
  // The port has timed such a kind only after its overflow began. That fails for pages that share a processor.
  const bool is_late = kind.seen_at > 0;
  if (is_late && SharesProcessor()) return;
  kind.is_timed = true;
  if (kind.learned > kGuessed && kind.role != Role::kHolds) return;
  kind.normal = std::min(kPromptSeconds, measured.timed);
  kind.learned = kQuietInside;
  kind.former = kind.unhindered = 0;
  if (kind.role == Role::kHolds && now - kind.seen_at > kPresumedAfter && kind.normal >= kStuckAfter)
    kind.role = Role::kWork;
  if (usual() < kQuickSeconds || (is_late && measured.open > (tick.inside + tick.queued) / 2))
    RaiseUsual(kind.normal);
}

void RequestKinds::RaiseUsual(double seconds) {
  if (usual() >= seconds) return;
  pages_ = kQuietInside;
  normal_sum_ = pages_ * seconds;
  normal_squares_ = normal_sum_ * seconds;
}

bool RequestKinds::IsQuick(const Kind& kind) const {
  return kind.learned > 0 && kind.normal < kQuickShare * std::max(usual(), kQuickSeconds);
}

// An app may render a page for each file that is missing. Quick kinds that fill the replicas wait behind nothing else.
bool RequestKinds::AreQuickKindsAtWork() const {
  double quick = 0, all = 0;
  for (const auto& [name, kind] : kinds_) {
    all += kind.latest.took;
    if (IsQuick(kind)) quick += kind.latest.took;
  }
  return IsContended() && busy_ < kBusyLeast && quick > (1 - kQuickShare) * all;
}

// Files go ahead since they follow a page. Those that fill the replicas long after the last page follow none.
void RequestKinds::FindFilesThatKeepPagesOut(double now) {
  const bool serves_pages = std::ranges::any_of(kinds_, [&](const auto& entry) {
    const auto& [name, kind] = entry;
    return !name.ends_with(kAssetMark) && !IsQuick(kind) && now - kind.prompt_at < kStaysAfter;
  });
  for (auto& [name, kind] : kinds_) {
    const bool fills_replicas = now - kind.prompt_at < 1 && kind.inside > inside_before_ / 2;
    const bool does_now = !serves_pages && name.ends_with(kAssetMark) && fills_replicas;
    kind.kept_pages_out = IsContended() && (kind.kept_pages_out || does_now);
  }
}

}  // namespace hs
