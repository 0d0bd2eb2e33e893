#include "core/control/request_kinds.h"

#include <algorithm>
#include <cmath>
#include <utility>
#include <vector>

namespace hs {
namespace {

// Times are seconds.
constexpr double kLearnedMax = 32;
constexpr double kGuessed = 2;        // Up to this `learned`, a normal time may stem from an overload.
constexpr double kQuickShare = 0.25;  // of the usual time, below which a kind goes ahead
constexpr double kStaysAfter = 5;
constexpr double kStayedGrowth = 8;
constexpr double kFlowMemory = 2;
constexpr double kStuckAfter = 0.3;
constexpr double kTricklePauses = 4;
constexpr double kOverdueTimes = 10;
constexpr double kPresumedAfter = 1.5;
constexpr double kSeenWithin = 1.25;  // An idle box sees new requests only with its load, once a second.
constexpr double kNewCrowd = 16;  // So many requests of a new kind may be long polls that connect at once.
constexpr double kScatteredShare = 1.0 / 3;
constexpr double kRefutingAnswers = 20;
constexpr double kUsualMemory = 60;
constexpr double kFormerMemory = 600;
constexpr double kBusyLeast = 0.75;        // workers
constexpr double kLateShare = 0.1;         // of a kind's answers, from which on it is not mostly work
constexpr double kLateAnswersLeast = 2.5;  // more than a lock gives
constexpr double kSettledAfter = 3;
constexpr double kOpenMemory = 3600;
constexpr double kPlainPace = 200, kPlainSeconds = 0.025;

}  // namespace

bool KindsTick::IsBypassed() const {
  return timed > 0 || std::ranges::any_of(kinds, [](const auto& kind) { return kind.second.timed > 0; });
}

double RequestKinds::usual() const { return normal_sum_ > 0 ? normal_squares_ / normal_sum_ : 0; }

bool RequestKinds::Lasts(const std::string& kind) const {
  const auto found = kinds_.find(kind);
  return found != kinds_.end() && found->second.role == Role::kLasts;
}

// Returns the prompt answers, without their normal time.
AnswerTimes RequestKinds::TakeAnswers(double now, double seconds, const KindTick& tick, Kind& kind) const {
  kind.unfinished_seconds += tick.seconds;
  AnswerTimes answers{.count = tick.prompt};
  if (answers.count > 0) answers.took = std::exchange(kind.unfinished_seconds, 0);
  if (tick.open == 0) kind.unfinished_seconds = 0;
  const bool were_late = answers.took > kPromptSeconds * answers.count;
  if (were_late) answers = {};
  if (were_late || tick.late > 0) kind.late_at = now;
  if (answers.count > 0 && std::exchange(kind.prompt_at, now) < 0) kind.first_at = now;
  if (tick.failed.count > 0) kind.failed_at = now;
  kind.latest.Scale(std::exp(-seconds / kStaysAfter));
  kind.latest.Add(answers);
  const double late = were_late ? tick.prompt + tick.late : tick.late;
  kind.flowing = kind.flowing * std::exp(-seconds / kFlowMemory) +
                 (2 * answers.took + kPromptSeconds * late) / kFlowMemory;
  // While pages fail at once, their few late answers would make them look like long polls.
  const bool fails = kind.failed_at > kind.prompt_at && now - kind.failed_at < kStaysAfter;
  if (!fails) WeighLateness(now, answers.count, late, kind);
  return answers;
}

void RequestKinds::WeighLateness(double now, double prompt, double late, Kind& kind) const {
  if (IsContended()) {
    if (kind.role != Role::kWork && !kind.IsMostlyWork()) return;
    // The late answers of a lock come together, and count once. Those of long polls go on between prompt ones.
    const bool goes_on = late > 0 && now - kind.weighed_at >= kStaysAfter && kind.prompt_at > kind.weighed_at;
    late = goes_on ? 1 : 0;
  }
  if (late > 0) kind.weighed_at = now;
  const double fade = std::exp(-(prompt + late) / (2 * kLearnedMax));
  kind.prompt_count = kind.prompt_count * fade + prompt;
  kind.late_count = kind.late_count * fade + late;
  // Requests that stay have yet to be counted.
  const bool is_counted =
      kind.prompt_count >= kQuietInside && kind.Stayed(now, kStuckAfter) <= kLateShare * kind.prompt_count;
  kind.counted_since = is_counted ? std::min(kind.counted_since, now) : kNever;
  kind.is_settled = kind.is_settled || now - kind.counted_since >= kSettledAfter;
}

// Work that is answered in its known normal time keeps no other request waiting.
bool RequestKinds::MayHoldUpOthers(const KindsTick& tick) const {
  const auto is_in_doubt = [this](const auto& entry) {
    const auto& [name, of] = entry;
    const Kind& kind = kinds_.at(name);
    const AnswerTimes work{of.prompt + of.late, of.prompt * kind.normal, of.seconds + of.late_seconds};
    return work.count > 0 && kind.role == Role::kWork && kind.learned > 0 &&
           (kind.learned <= kGuessed || work.Stretch() > kTimely);
  };
  return has_refused_ || tick.SharesProcessor() || std::ranges::any_of(tick.kinds, is_in_doubt);
}

// Returns the normal time of a kind whose first answers came while requests waited.
double RequestKinds::GuessNormal(const Kind& kind, bool is_asset) const {
  const double first = kind.latest.took / kind.latest.count;
  if (kind.unhindered > 0) return first;
  // An asset may have waited behind pages.
  if (is_asset && usual() >= kQuickSeconds) return std::min(first, kQuickShare * kQuickShare * usual());
  // New paths in an overload must not raise the limit.
  if (kind.is_scattered && usual() >= kQuickSeconds) return std::min(first, usual());
  return first_work_at_ < kind.first_at ? std::min(first / std::max(1.0, stretch_), usual()) : first;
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

bool RequestKinds::IsContended() const { return has_refused_ || looked_at_ - queued_at_ <= kStaysAfter; }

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

bool RequestKinds::Kind::IsMostlyWork() const {
  return prompt_count >= kQuietInside && std::max(normal, former) >= kQuickSeconds && is_settled &&
         late_count <= kLateShare * prompt_count;
}

double RequestKinds::Kind::Stayed(double now, double seconds) const {
  return levels.Standing(now, seconds) - flowing;
}

double RequestKinds::Kind::Stuck(double now) const {
  const double wait = std::max(kStuckAfter, kStalledTimes * normal);
  return learned > 0 ? std::clamp(Stayed(now, wait), 0.0, kPresumedMax) : 0;
}

// Pages that share a processor all finish late, so none is answered at first. Long polls use no processor while they wait.
double RequestKinds::PresumedAfter(double now, const KindsTick& tick) const {
  double stalled = 0, inside = 0;
  for (const auto& [name, kind] : kinds_) {
    if (kind.role != Role::kWork) continue;
    inside += kind.inside;
    if (kind.learned <= 1 || now - kind.prompt_at <= kPresumedAfter) continue;
    const double patience = std::max(1.0, 3 * kind.normal);
    if (kind.levels.Standing(now, std::max(patience, now - unqueued_at_ - 1e-3)) > 0) return kOpenMemory;
    stalled += kind.levels.Standing(now, patience);
  }
  // Behind a queue, the requests inside are an estimate. A few pages may all be waiting there.
  if (stalled > inside / 3) return kOpenMemory;
  if (tick.Computes()) return 3 * kStaysAfter;
  return std::clamp(3 * usual(), kPresumedAfter, ToSeconds(kQueueDeadline) - kSeenWithin);
}

void RequestKinds::ChooseRole(double now, const AnswerTimes& prompt, double presumed_after,
                              Kind& kind) const {
  // Several kinds of long polls are scattered too. Their early answers are late, but keep no worker busy.
  if (kind.is_lone || (kind.is_scattered && whole_.IsBusy()))
    presumed_after = std::max(presumed_after, whole_.late_page_takes());
  const bool stays = kind.Stayed(now, kStaysAfter) >= 0.5;
  // Not every app serves its backlog in order. A port may have let seconds of it in.
  const bool may_be_backlog = IsContended() && kind.is_timed && kind.normal >= kQuickSeconds &&
                              !kind.is_settled && now - kind.first_at <= 2 * kStaysAfter;
  // The few long polls that fill a low limit do not seem to stay. But late answers go on while other work does not wait.
  const auto is_unhindered = [&](const auto& entry) {
    const Kind& other = entry.second;
    return &other != &kind && other.IsMostlyWork() && other.latest.count >= 1 &&
           other.latest.took < kTimely * other.normal * other.latest.count;
  };
  const bool is_late_alone =
      IsContended() && kind.weighed_at == now &&
      kind.late_count > std::max(kLateAnswersLeast, 2 * kLateShare * kind.prompt_count) &&
      std::ranges::any_of(kinds_, is_unhindered);
  const bool is_overtaken =
      is_late_alone || (stays && !may_be_backlog && prompt.took < prompt.count * kPromptSeconds / 4);
  kind.overtaken = kind.overtaken || (is_overtaken && !(IsContended() && kind.IsMostlyWork()));
  // A role is refuted only when its requests have had the time to stay.
  if (stays || kind.role == Role::kWork) kind.stayed_at = now;
  kind.refuting = now - kind.stayed_at < 2 * kStaysAfter ? 0 : kind.refuting + prompt.count;
  switch (kind.role) {
    case Role::kWork: {
      const bool hardly_answered = kind.learned <= 1 && kind.Stayed(now, presumed_after) >
                                                            0.75 * kind.levels.Standing(now, presumed_after);
      const bool late_again = stays && now - queued_at_ > kStaysAfter && now - kind.late_at > kStaysAfter &&
                              now - kind.late_at < 60;
      if (hardly_answered || is_overtaken || late_again) kind.role = Role::kHolds;
      kind.is_doubted = hardly_answered && (kind.is_lone || (kind.is_scattered && whole_.WasStormed())) &&
                        usual() >= kQuickSeconds && whole_.HasNewPages();
      break;
    }
    case Role::kHolds:
      if (kind.late_at == now && (kind.overtaken || kind.learned == 0)) kind.role = Role::kLasts;
      break;
    case Role::kLasts:
      break;
  }
  // In an overload, a request that seems to stay may be waiting in the queue.
  const bool was_passed = has_refused_ ? kind.late_at == now && whole_.unserved() < kPromptSeconds
                                       : kind.levels.Standing(now, whole_.unserved() + kPresumedAfter) > 0;
  kind.is_doubted = kind.is_doubted && !was_passed && !whole_.HasDoubtedTooLong();
  const bool is_refuted =
      kind.refuting >= kRefutingAnswers && (kind.role == Role::kHolds || now - kind.late_at > kOpenMemory);
  if (is_refuted || (kind.is_doubted && prompt.count > 0)) {
    kind.role = Role::kWork;
    kind.overtaken = kind.is_doubted = false;
    kind.usual_open = 0;
  }
}

void RequestKinds::GrantPlaces(double now, double seconds, const KindTick& tick, double prompt,
                               Kind& kind) const {
  const bool lasts = kind.role != Role::kWork, is_work = !lasts || kind.IsMostlyWork();
  const bool is_answered = now - kind.prompt_at < std::max(1.0, kGain * kind.normal);
  if (lasts) kind.usual_open *= std::exp(-seconds / kOpenMemory * (tick.open > 0));
  if (lasts && (is_work ? is_answered && !IsContended() : now - queued_at_ > kStaysAfter))
    kind.usual_open = std::max(kind.usual_open, kind.levels.Standing(now, kStaysAfter));
  if (lasts && (!is_work || (is_answered && !IsContended()))) {
    const double usual =
        std::max(UsualPlaces(kind.usual_open), kStayedGrowth * kind.Stayed(now, kStaysAfter));
    const double passed = now - worked_at_ < kStaysAfter ? kind.levels.Standing(now, kStuckAfter) : 0;
    kind.places = std::min(
        tick.open, is_answered ? std::max(usual, kind.places - prompt) : usual + kPresumedMax + passed);
    kind.stalled = false;
    return;
  }
  // A kind that hangs would keep the others out. So its requests get places one by one, and few new ones follow them.
  const double pause = kStalledTimes * std::max(kind.normal, kQuickSeconds / 4);
  const double wait = std::max(kStuckAfter, pause);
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

// What the door has learned in an overflow is less true: those requests waited behind the ones that the port had let pass.
void RequestKinds::TakeTimeOfPort(double now, const KindsTick& tick, const KindTick& measured, Kind& kind) {
  // The port has timed such a kind only after its overflow began. That fails for pages that share a processor.
  const bool is_late = kind.seen_at > 0;
  if (is_late && tick.SharesProcessor()) return;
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

void RequestKinds::AddKinds(double now, const KindsTick& tick) {
  for (const auto& [name, measured] : tick.kinds) {
    Kind& kind = kinds_[name];
    if (measured.timed > 0 && !kind.is_timed) TakeTimeOfPort(now, tick, measured, kind);
    // The pages that the door cannot tell apart would look like a crowd of long polls.
    if (name == kFurtherKinds && kind.learned == 0 && usual() >= kQuickSeconds && whole_.HasNewPages()) {
      kind.normal = usual();
      kind.learned = kQuietInside;
    }
    kind.seen_at = now;
    if (name.ends_with(kUploadMark) && kind.role == Role::kWork) kind.role = Role::kHolds;
  }
  if (usual() < kQuickSeconds && tick.timed >= kQuickSeconds)
    RaiseUsual(std::min(kPromptSeconds, tick.timed));
}

void RequestKinds::RaiseUsual(double seconds) {
  if (usual() >= seconds) return;
  normal_sum_ = kQuietInside * seconds;
  normal_squares_ = normal_sum_ * seconds;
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
  for (const auto& [name, of] : tick.kinds) {
    const Kind& kind = kinds_.at(name);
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
  if (kind.role != Role::kWork && kind.places >= tick.open) return {};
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
  return prompt;
}

void RequestKinds::AddOpenRequests(double now, const std::string& name, const KindTick& tick, Kind& kind,
                                   KindsShare& share) const {
  if (tick.streams - std::exchange(kind.streams, tick.streams) >= std::max(2.0, tick.prompt / 2))
    kind.streamed_at = now;
  share.places += std::min(kind.places, tick.open);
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
  } else if (is_quick) {
    share.orders[name].ahead = true;
  } else if (is_mistaken || kind.kept_pages_out) {
    share.orders[name].is_work = true;
  }
}

KindsShare RequestKinds::Step(Time time, const KindsTick& tick, bool has_refused) {
  const double now = ToSeconds(time - Time{});
  has_refused_ = has_refused;
  is_filled_by_port_ = tick.IsBypassed() && IsProcessorFull(tick.cores, tick.cores_most);
  const double seconds = looked_at_ == 0 ? 0 : std::max(0.0, now - looked_at_);
  looked_at_ = now;
  (tick.queued > 0 ? queued_at_ : unqueued_at_) = now;
  const bool waiting = now - queued_at_ < 1;
  const bool quiet = !waiting && inside_before_ <= kQuietInside;
  AddKinds(now, tick);
  if (MayHoldUpOthers(tick)) held_up_at_ = now;
  EstimateInside(now, tick);
  const double presumed_after = PresumedAfter(now, tick);
  CompareKinds(now, tick);
  whole_.Pass(now, seconds, inside_before_, usual(), has_refused);
  quick_at_work_ = AreQuickKindsAtWork();
  FindFilesThatKeepPagesOut(now);

  // A plain service answers in milliseconds, so its requests that stay are no work.
  KindsShare share{.answers = {.count = tick.untimed}, .places = unnamed_.Standing(now, kStuckAfter)};
  double normal_squares = 0, slowest = 0, doubted = 0, proven = 0;
  for (auto& [name, kind] : kinds_) {
    const auto found = tick.kinds.find(name);
    const KindTick measured = found == tick.kinds.end() ? KindTick{} : found->second;
    const AnswerTimes answers = TakeAnswers(now, seconds, measured, kind);
    // A scanner's paths are new too, and are answered during a lock.
    if ((kind.role == Role::kWork || kind.is_doubted) && !IsQuick(kind) && !name.ends_with(kAssetMark) &&
        answers.took >= kQuickShare * usual() * answers.count)
      whole_.TakePages(answers, kind.normal, kind.learned <= 1);
    if (tick.SharesProcessor()) kind.unhindered = 0;
    if (answers.count > 0) LearnNormal(now, answers, quiet, waiting, name.ends_with(kAssetMark), kind);
    RestoreNormal(seconds, answers, kind);
    // The first pages of an overflow wait behind those that the port has let pass.
    const bool may_follow_pages = tick.timed > 0 && kind.is_scattered && !kind.is_lone;
    ChooseRole(now, answers, std::max(presumed_after, may_follow_pages ? kStaysAfter : 0), kind);
    GrantPlaces(now, seconds, measured, answers.count, kind);

    const AnswerTimes work = WorkAmong(answers, measured, kind);
    share.answers.Add(work);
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
    // The queue behind a new kind that may be about to get places is no backlog.
    if (kind.role == Role::kWork && kind.learned == 0 && measured.open >= kNewCrowd &&
        presumed_after < kOpenMemory && kind.levels.Standing(now, ToSeconds(kQueueDeadline)) == 0)
      share.quick += tick.queued;
  }
  share.places += whole_.GrantDoubted(seconds, doubted, proven, tick.boxes);
  if (share.answers.count > 0) {
    stretch_ = share.answers.Stretch();
    worked_at_ = now;
    // Only time with answers ages the usual time, so it outlasts an idle night.
    const double fade = std::exp(-std::min(seconds, 1.0) / kUsualMemory);
    normal_sum_ = normal_sum_ * fade + share.answers.normal + 0.001 * share.answers.count;
    normal_squares_ = normal_squares_ * fade + normal_squares + 1e-6 * share.answers.count;
  }
  // After a deploy of a quicker version, the sums remember times that no kind has any more.
  if (slowest > 0 && usual() > slowest) normal_squares_ = normal_sum_ * slowest;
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
