#include "core/control/request_kinds.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/text.h"

namespace hs {
namespace {

// Times are seconds.
constexpr double kQuietInside = 4;  // With no more requests than this inside, an answer has hardly waited.
constexpr double kLearnedMax = 32;
constexpr double kQuickSeconds = 0.01;
constexpr double kQuickShare = 0.25;  // of the usual time, below which a kind goes ahead
constexpr double kStaysAfter = 5;
constexpr double kStayedGrowth = 8;
constexpr double kFlowMemory = 2;
constexpr double kStuckAfter = 0.3;
constexpr double kOverdueTimes = 10;
constexpr double kPresumedAfter = 1.5;
constexpr double kNewCrowd = 16;  // So many requests of a new kind may be long polls that connect at once.
constexpr double kRefutingAnswers = 20;
constexpr double kUsualMemory = 60;
constexpr double kOpenMemory = 3600;
constexpr double kPlainPace = 200, kPlainSeconds = 0.025;
constexpr double kStorePauseFirst = 5, kStorePauseMax = 1800;
constexpr std::string_view kUsualName = "usual";

double UsualPlaces(double usual_open) { return 1.25 * usual_open + 4; }

bool IsKindName(std::string_view name) {
  return !name.empty() && name.size() <= 12 && std::ranges::all_of(name, [](char c) {
    return (c >= '0' && c <= '9') || c == kUploadMark || c == kAssetMark;
  });
}

}  // namespace

LimitTick WorkOf(const KindsTick& tick, const KindsShare& share, double usual) {
  // A burst of a rare and slow kind cannot be answered in the usual time.
  if (tick.queued > 0 && share.slow.count > (tick.inside + tick.queued - share.places) / 2)
    usual = std::max(usual, share.slow.normal / std::max(1.0, share.slow.count));
  return {.answers = share.answers,
          .inside = std::max(0.0, tick.inside - share.places),
          .queued = std::clamp(std::floor(tick.inside + tick.queued - share.places), 0.0, tick.queued),
          .usual = usual};
}

QueueTick BacklogOf(const LimitTick& work, const KindsShare& share, bool open) {
  return {.completed = work.answers.Weight(work.usual),
          .inside = work.inside,
          .queued = std::max(std::min(1.0, work.queued), work.queued - share.quick),
          .open = open};
}

void OpenLevels::Record(double now, double open) {
  double since = now;
  for (; !levels_.empty() && levels_.back().open >= open; levels_.pop_back()) since = levels_.back().since;
  if (open > 0) levels_.push_back({since, open});
  // No question goes further back than a minute.
  if (levels_.size() > 1 && now - levels_[1].since > 60) levels_.erase(levels_.begin());
}

double OpenLevels::Standing(double now, double seconds) const {
  const auto younger = std::ranges::upper_bound(levels_, now - seconds, {}, &Level::since);
  return younger == levels_.begin() ? 0 : std::prev(younger)->open;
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
  if (answers.count > 0) kind.prompt_at = now;
  if (tick.unavailable > 0) kind.unavailable_at = now;
  kind.latest.Scale(std::exp(-seconds / kStaysAfter));
  kind.latest.Add(answers);
  const double late = were_late ? tick.prompt + tick.late : tick.late;
  kind.flowing = kind.flowing * std::exp(-seconds / kFlowMemory) +
                 (2 * answers.took + kPromptSeconds * late) / kFlowMemory;
  return answers;
}

void RequestKinds::LearnNormal(double now, const AnswerTimes& answers, bool quiet, bool waiting,
                               bool is_asset, Kind& kind) const {
  const double mean = answers.took / answers.count;
  if (kind.learned == 0) kind.first_at = now;
  if (waiting && kind.learned <= 1 && now - kind.first_at <= 1) {
    // The answers of its first second have to do. New paths in an overload must not raise the limit.
    const double first = kind.latest.took / kind.latest.count;
    const bool has_other_work = first_work_at_ < kind.first_at;
    kind.normal = has_other_work ? std::min(first / std::max(1.0, stretch_), usual()) : first;
    // An asset may have waited behind pages.
    if (is_asset && usual() >= kQuickSeconds)
      kind.normal = std::min(first, kQuickShare * kQuickShare * usual());
    kind.learned = 1;
  } else if (quiet || (!waiting && kind.learned < kLearnedMax)) {
    kind.normal += (mean - kind.normal) * answers.count / (kind.learned + answers.count);
    kind.learned = std::min(kLearnedMax, kind.learned + answers.count);
  } else if (kind.learned == 1 && kind.role == Role::kWork && kind.latest.count >= 2 * kQuietInside) {
    kind.learned = 2;
  } else if (const double latest = kind.latest.took / kind.latest.count;
             kind.latest.count >= std::min(kind.learned, kLearnedMax / 2) && 1.5 * latest < kind.normal) {
    kind.normal = latest;
  }
}

double RequestKinds::Kind::Stayed(double now, double seconds) const {
  return levels.Standing(now, seconds) - flowing;
}

void RequestKinds::ChooseRole(double now, const AnswerTimes& prompt, bool work_stalls, Kind& kind) const {
  const bool stays = kind.Stayed(now, kStaysAfter) >= 0.5;
  const bool is_overtaken = stays && prompt.took < prompt.count * kPromptSeconds / 4;
  kind.overtaken = kind.overtaken || is_overtaken;
  // A role is refuted only when its requests have had the time to stay.
  if (stays || kind.role == Role::kWork) kind.stayed_at = now;
  kind.refuting = now - kind.stayed_at < 2 * kStaysAfter ? 0 : kind.refuting + prompt.count;
  switch (kind.role) {
    case Role::kWork: {
      const double patience = std::clamp(3 * usual(), kPresumedAfter, 0.75 * ToSeconds(kQueueDeadline));
      const bool hardly_answered = kind.learned <= 1 && !work_stalls &&
                                   kind.Stayed(now, patience) > 0.75 * kind.levels.Standing(now, patience);
      const bool late_again = stays && now - queued_at_ > kStaysAfter && now - kind.late_at > kStaysAfter &&
                              now - kind.late_at < 60;
      if (hardly_answered || is_overtaken || late_again) kind.role = Role::kHolds;
      break;
    }
    case Role::kHolds:
      if (kind.late_at == now && (kind.overtaken || kind.learned == 0)) kind.role = Role::kLasts;
      break;
    case Role::kLasts:
      break;
  }
  const bool is_refuted =
      kind.refuting >= kRefutingAnswers && (kind.role == Role::kHolds || now - kind.late_at > kOpenMemory);
  if (is_refuted) {
    kind.role = Role::kWork;
    kind.overtaken = false;
    kind.usual_open = 0;
  }
}

void RequestKinds::GrantPlaces(double now, double seconds, const KindTick& tick, double prompt,
                               Kind& kind) const {
  if (kind.role != Role::kWork) {
    kind.usual_open *= std::exp(-seconds / kOpenMemory * (tick.open > 0));
    if (now - queued_at_ > kStaysAfter)
      kind.usual_open = std::max(kind.usual_open, kind.levels.Standing(now, kStaysAfter));
    const double usual =
        std::max(UsualPlaces(kind.usual_open), kStayedGrowth * kind.Stayed(now, kStaysAfter));
    const bool is_answered = now - kind.prompt_at < std::max(1.0, kGain * kind.normal);
    const double passed = now - worked_at_ < kStaysAfter ? kind.levels.Standing(now, kStuckAfter) : 0;
    kind.places = std::min(
        tick.open, is_answered ? std::max(usual, kind.places - prompt) : usual + kPresumedMax + passed);
    kind.stalled = false;
    return;
  }
  // A kind that hangs must not keep the others out. Its requests get places one by one, and few new ones follow them.
  const double pause = kStalledTimes * std::max(kind.normal, kQuickSeconds / 4);
  const double wait = std::max(kStuckAfter, pause);
  const double silence = now - std::max({kind.prompt_at, kind.late_at, kind.unavailable_at});
  const double stuck = kind.learned > 0 ? std::clamp(kind.Stayed(now, wait), 0.0, kPresumedMax) : 0;
  kind.places = std::min(stuck, kind.places + (silence >= wait ? seconds / pause : 0));
  const double deadline = std::max(ToSeconds(kQueueDeadline), wait);
  kind.stalled = stuck > 0 && silence >= deadline && kind.levels.Standing(now, deadline) > 0 &&
                 (kind.stalled || queued_at_ == now);
}

void RequestKinds::AddKinds(double now, const KindsTick& tick) {
  for (const auto& [name, measured] : tick.kinds) {
    Kind& kind = kinds_[name];
    kind.seen_at = now;
    if (name.ends_with(kUploadMark) && kind.role == Role::kWork) kind.role = Role::kHolds;
    if (!name.starts_with(kTimedMark) || kind.learned > 0) continue;
    kind.normal = std::min(kPromptSeconds, ParseInteger<int>(name.substr(1)).value_or(0) / 1000.0);
    kind.learned = kQuietInside;
    if (usual() < kQuickSeconds) SetUsual(kind.normal);
  }
}

void RequestKinds::SetUsual(double seconds) {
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
    kind.inside = std::clamp(kind.inside - of.prompt - of.late - of.unavailable, 0.0, of.open);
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

KindsShare RequestKinds::Step(Time time, const KindsTick& tick) {
  const double now = ToSeconds(time - Time{});
  const double seconds = looked_at_ == 0 ? 0 : std::max(0.0, now - looked_at_);
  looked_at_ = now;
  if (tick.queued > 0) queued_at_ = now;
  const bool waiting = now - queued_at_ < 1;
  const bool quiet = !waiting && inside_before_ <= kQuietInside;
  AddKinds(now, tick);
  EstimateInside(now, tick);
  const bool work_stalls = std::ranges::any_of(kinds_, [&](const auto& entry) {
    const Kind& kind = entry.second;
    return kind.role == Role::kWork && kind.learned > 1 && now - kind.prompt_at > kPresumedAfter &&
           kind.levels.Standing(now, std::max(1.0, 3 * kind.normal)) > 0;
  });

  // A plain service answers in milliseconds, so its requests that stay are no work.
  KindsShare share{.answers = {.count = tick.untimed}, .places = unnamed_.Standing(now, kStuckAfter)};
  double normal_sum = 0, normal_squares = 0, slowest = 0;
  for (auto& [name, kind] : kinds_) {
    const auto found = tick.kinds.find(name);
    const KindTick measured = found == tick.kinds.end() ? KindTick{} : found->second;
    AnswerTimes answers = TakeAnswers(now, seconds, measured, kind);
    if (answers.count > 0) LearnNormal(now, answers, quiet, waiting, name.ends_with(kAssetMark), kind);
    ChooseRole(now, answers, work_stalls, kind);
    GrantPlaces(now, seconds, measured, answers.count, kind);

    const bool has_places = kind.role != Role::kWork && kind.places >= measured.open;
    if (!has_places) {
      const double work = kind.role == Role::kWork ? 1 : 1 - kind.places / measured.open;
      answers.Add({.count = measured.late, .took = measured.late * kPromptSeconds});
      answers.normal = answers.count * (kind.learned > 0 ? kind.normal : kPromptSeconds);
      answers.Scale(work);
      share.answers.Add(answers);
      normal_sum += answers.normal;
      if (answers.count > 0) normal_squares += answers.normal * answers.normal / answers.count;
    }
    if (kind.role == Role::kWork && kind.normal > kPresumedAfter)
      share.slow.Add({.count = measured.open, .normal = measured.open * kind.normal});
    if (kind.role == Role::kWork) slowest = std::max(slowest, kind.normal);
    if (kind.stalled) queued_at_ = now;  // Its requests are refused instead.
    share.places += std::min(kind.places, measured.open);
    if (kind.role == Role::kLasts) share.lasting += kind.places;
    if (const double wait = std::max(kStaysAfter, kOverdueTimes * kind.normal);
        kind.role == Role::kWork && kind.learned > 0 && now - kind.prompt_at >= wait)
      share.overdue += kind.levels.Standing(now, wait);
    const bool is_quick = kind.learned > 0 && usual() >= kQuickSeconds && kind.normal < kQuickShare * usual();
    // Web sockets that reconnect at once are finite in number, and each is work only once.
    if (measured.streams - std::exchange(kind.streams, measured.streams) >=
        std::max(2.0, measured.prompt / 2))
      kind.streamed_at = now;
    // Neither they nor the queue behind a new kind that may be about to get places are a backlog.
    if (kind.role == Role::kWork && kind.learned == 0 && measured.open >= kNewCrowd && !work_stalls)
      share.quick += tick.queued;
    if (kind.role == Role::kWork && now - kind.streamed_at < kPresumedAfter) {
      share.quick += measured.open;
    } else if (kind.role == Role::kWork && is_quick) {
      share.quick += measured.open * (1 - kind.normal / usual());
    }
    const KindOrder order{
        .ahead = kind.role == Role::kWork ? is_quick && !kind.stalled : has_places,
        .open_max =
            kind.stalled ? static_cast<std::uint32_t>(kind.places + kQuietInside + measured.streams) : 0};
    if (order != KindOrder{}) share.orders[name] = order;
  }
  if (share.answers.count > 0) {
    stretch_ = share.answers.Stretch();
    worked_at_ = now;
    // Only time with answers ages the usual time, so it outlasts an idle night.
    const double fade = std::exp(-std::min(seconds, 1.0) / kUsualMemory);
    normal_sum_ = normal_sum_ * fade + normal_sum + 0.001 * share.answers.count;
    normal_squares_ = normal_squares_ * fade + normal_squares + 1e-6 * share.answers.count;
  }
  // After a deploy of a quicker version, the sums remember times that no kind has any more.
  if (slowest > 0 && usual() > slowest) normal_squares_ = normal_sum_ * slowest;
  first_work_at_ = usual() < kQuickSeconds ? 1e18 : std::min(first_work_at_, now);
  pace_ = pace_ * std::exp(-seconds) + share.answers.count;
  share.plain = pace_ >= kPlainPace && usual() < kPlainSeconds && share.places == 0 && !waiting;
  was_plain_ = share.plain;
  inside_before_ = tick.inside - share.places;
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

// A line has a name, the normal time in microseconds or -1, and the usual number of open requests or -1 for work.
std::string RequestKinds::Text() const {
  std::string text = fmt::format("{} {:.0f} -1\n", kUsualName, usual() * 1e6);
  for (const auto& [name, kind] : kinds_) {
    const bool lasts = kind.role == Role::kLasts || (kind.role == Role::kHolds && kind.usual_open >= 1);
    if (!IsKindName(name) || (kind.learned < kQuietInside && !lasts)) continue;
    text += fmt::format("{} {:.0f} {:.0f}\n", name, kind.learned > 0 ? kind.normal * 1e6 : -1,
                        lasts ? kind.usual_open : -1);
  }
  return text;
}

void RequestKinds::Adopt(std::string_view text) {
  while (!text.empty()) {
    const std::vector<std::string_view> words = Split(TakeUpTo(text, '\n'), ' ');
    int normal_us = 0, usual_open = 0;
    if (words.size() < 3 || !ReadInteger(words[1], normal_us) || !ReadInteger(words[2], usual_open)) continue;
    const double normal = std::clamp(normal_us / 1e6, 0.0, kPromptSeconds);
    if (words[0] == kUsualName && normal_sum_ == 0) SetUsual(normal);
    if (!IsKindName(words[0]) || kinds_.size() >= kRequestKindsMax) continue;
    Kind& kind = kinds_[std::string(words[0])];
    if (usual_open >= 0) {
      kind.role = std::max(kind.role, Role::kHolds);
      kind.usual_open = std::max(kind.usual_open, std::min<double>(usual_open, kLimitMax));
    }
    if (normal_us < 0 || kind.learned >= kQuietInside) continue;
    // A new version or another box may take another time, so a few answers outweigh this one.
    kind.normal = normal;
    kind.learned = kQuietInside;
  }
}

bool RequestKinds::IsWorthStoring(std::string_view stored) const {
  RequestKinds before, after;
  before.Adopt(stored);
  after.Adopt(Text());
  const bool has_work = usual() >= kQuickSeconds;
  return std::ranges::any_of(after.kinds_, [&](const auto& entry) {
    const Kind& kind = entry.second;
    const auto old = before.kinds_.find(entry.first);
    if (old == before.kinds_.end()) return has_work || kind.role != Role::kWork;
    return kind.role != old->second.role ||
           std::max(kind.normal, old->second.normal) >
               3 * std::min(kind.normal, old->second.normal) + kQuickSeconds ||
           kind.usual_open > UsualPlaces(old->second.usual_open);
  });
}

std::optional<std::string> RequestKinds::Exchange(Time time, std::string_view stored) {
  const double now = ToSeconds(time - Time{});
  if (stored != adopted_) Adopt(adopted_ = stored);
  const bool is_in_use =
      std::ranges::any_of(kinds_, [&](const auto& entry) { return entry.second.seen_at > exchanged_at_; });
  if (now < store_not_before_ || !is_in_use) return std::nullopt;
  exchanged_at_ = now;
  if (!IsWorthStoring(stored)) return std::nullopt;
  store_pause_ = std::clamp(2 * store_pause_, kStorePauseFirst, kStorePauseMax);
  store_not_before_ = now + store_pause_;
  return Text();
}

}  // namespace hs
