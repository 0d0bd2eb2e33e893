#include "core/control/scaler.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "base/check.h"
#include "core/control/past_load.h"
#include "core/control/safety.h"
#include "core/control/staffing.h"
#include "core/model/workload.h"

namespace hs {
namespace {

// docs/internals/CONTROL.md argues for each of these. The others are in safety.h.
constexpr double kScalerPatience = 10;  // waits, in mean service times, that 99 % should stay below
constexpr double kBandNoise = 0.6;      // dead band in standard deviations of one second
constexpr double kBandMin = 0.1;        // and at least this many replicas
constexpr double kCatchUp = 2;          // seconds in which backlog should be gone, on top of the dead time
constexpr Duration kSensing =
    1500ms;  // from load to decision: half a second of mean age, then the sample's way
constexpr double kDeadTimeMax = 120;   // seconds ahead of which a forecast is judged at most
constexpr Duration kWindowMin = 30s;   // the down window of a service that never flaps
constexpr Duration kWindowFlap = 60s;  // after a jump, and the longest when it only trembles
constexpr Duration kWindowMax = 300s;  // and when it jumps again and again
constexpr double kJumpSeconds = 10;    // a level this young came by a jump
constexpr Duration kSameJump = 8s;     // raises this soon after a jump answer the same one
constexpr double kGapHeld = 28;        // longest gap, in dead times, over which the next jump is waited for
constexpr double kGapWindows = 4;      // the window then, in mean gaps
constexpr double kStaysMin = 0.01;     // seconds: the least a request is taken to stay
constexpr double kStaysNews = 0.1;     // share of the newest second in that
constexpr double kGrowthTold = 1.05;   // a forecast this far above the present load is told as one
constexpr double kAboveSeen = 1.25;    // a low safety needs at most so many times the highest load seen

std::int64_t Whole(double need) { return static_cast<std::int64_t>(std::ceil(need - 1e-9)); }

// Keeps the newest `most` numbers.
void Push(std::deque<double>& numbers, double number, std::size_t most) {
  numbers.push_back(number);
  while (numbers.size() > most) numbers.pop_front();
}

// Adds `need` to `needs`, and returns the part of it that has lasted for `seconds`. The rest keeps the replicas that are
// there, and orders none.
double Lasting(std::deque<double>& needs, double need, double seconds, std::int64_t level) {
  Push(needs, need, static_cast<std::size_t>(kDeadTimeMax) + 1);
  const auto count = 1 + static_cast<std::ptrdiff_t>(std::min(seconds, kDeadTimeMax));
  const double lasted = std::ssize(needs) < count ? 0 : *std::min_element(needs.end() - count, needs.end());
  return std::max(lasted, std::min(need, static_cast<double>(level) - 0.5));
}

// 0.4, 3, 1330
std::string Rounded(double number) {
  const double tenths = std::round(number * 10) / 10;
  const bool whole = tenths >= 10 || tenths == std::floor(tenths);
  return whole ? fmt::format("{:.0f}", number) : fmt::format("{:.1f}", tenths);
}

}  // namespace

Scaler::Scaler(Time now, const ScaleGoal& goal, std::int64_t level)
    : goal_(goal),
      level_(level),
      down_window_(kWindowMin),
      blind_(now),
      lowered_(now),
      flap_checked_(now),
      jumped_(now - kWindowMax * 2) {
  HS_CHECK(goal.min >= 1 && goal.max >= goal.min);
  // The controller before may have kept this level for a need that is older than the default window.
  if (goal.safety > kSafetyDefault) highest_.push_back({now, static_cast<double>(level) - 0.5});
}

void Scaler::SetGoal(const ScaleGoal& goal) {
  HS_CHECK(goal.min >= 1 && goal.max >= goal.min);
  if (goal.target != goal_.target) {  // another unit: what was counted means nothing now
    demand_ = Demand();
    forecasts_.clear();
  }
  if (goal.target != goal_.target || goal.safety != goal_.safety) needs_.clear();
  if (goal.target != goal_.target || goal.safety >= kSafetyDefault) loads_.clear();
  goal_ = goal;
}

std::optional<double> Scaler::capacity() const {
  if (goal_.target == ScaleGoal::Target::kAutomatic) return capacity_.PerReplica();
  return goal_.target_value;
}

double Scaler::Load(const ScaleSample& sample) const {
  // Work refused is work asked for: it would have used what the served part used, in proportion.
  const double served = std::max(sample.completions, 1.0);
  const double offered = std::clamp(sample.arrivals / served, 1.0, 10.0);
  switch (goal_.target) {
    case ScaleGoal::Target::kAutomatic:
      return sample.arrivals;
    case ScaleGoal::Target::kInFlight:
      return sample.in_flight * (sample.refused > 0 ? offered : 1);
    case ScaleGoal::Target::kCpuShare:
      return sample.cpu_share.value_or(0) * static_cast<double>(sample.healthy) * offered;
    case ScaleGoal::Target::kAppMetric:
    case ScaleGoal::Target::kMessages:
      return sample.app_metric.value_or(0);
  }
  HS_CHECK(false);
}

double Scaler::Margin(double load, double capacity, const SafetyRule& rule) const {
  const double spread = rule.spread * demand_.Now().spread / capacity;
  if (goal_.target != ScaleGoal::Target::kAutomatic) return 0;  // the target value already leaves room
  return std::max(spread, QueueMargin(load / capacity, kScalerPatience, 1 + capacity_.ServiceVariability()));
}

double Scaler::ComputeNeed(const ScaleSample& sample, double capacity, const SafetyRule& rule) const {
  const double dead_time = ToSeconds(sample.start_up + kSensing);
  const double load = demand_.Now().Forecast(dead_time * rule.ahead);
  double owed = 0;
  // A few requests are always on their way; owed is what the present level would not clear within a second.
  if (goal_.target == ScaleGoal::Target::kAutomatic && sample.backlog > static_cast<double>(sample.healthy)) {
    owed = sample.backlog / (capacity * (kCatchUp + ToSeconds(sample.start_up)));
  }
  // The margin clears backlog too while chance does not need it: the greater of the two, not the sum.
  return load / capacity + std::max(Margin(load, capacity, rule), owed * rule.owed);
}

// Below the default safety: what has lasted, and at least the reserve.
double Scaler::CheapNeed(const ScaleSample& sample, double capacity, const SafetyRule& rule) {
  const SafetyRule::Cheap& cheap = *rule.cheap;
  const double dead_time = std::min(ToSeconds(sample.start_up + kSensing), kDeadTimeMax);
  const PastLoad past = DescribePast(loads_, static_cast<std::size_t>(dead_time));
  // The forecast from a burst's first seconds is far above any load that was seen.
  double most = kAboveSeen * past.highest / capacity;
  if (goal_.target == ScaleGoal::Target::kAutomatic) most += QueueMargin(most, kScalerPatience, 2);
  const double need = std::min(ComputeNeed(sample, capacity, rule), most);
  const double lasting = Lasting(needs_, need, cheap.Lasts(sample.start_up, past.persistence), level_);
  const double reserve = (cheap.reserve_mean * past.mean + cheap.reserve_spread * past.deviation) / capacity;
  // A load that does not come back leaves no reserve behind: the default safety keeps none for it either.
  return std::max(
      lasting, std::min(reserve, std::max(past.highest_lately / capacity, usual_highest_.front().replicas)));
}

// Variance over mean of a second's load by nothing but chance. Independent requests: 1. Requests inside at
// once: the time each stays, since a second's mean adds up that much of each. What an app tells: unknown.
double Scaler::Chance(const ScaleSample& sample) {
  if (goal_.target == ScaleGoal::Target::kAutomatic) return 1;
  if (goal_.target != ScaleGoal::Target::kInFlight) return 0;
  if (sample.completions >= 1) {
    const double stays = std::clamp(sample.in_flight / sample.completions, kStaysMin, 1.0);
    stays_ = stays_ ? *stays_ + kStaysNews * (stays - *stays_) : stays;
  }
  return stays_.value_or(1);
}

// Compares what comes with what was forecast for this second when its replicas had to be started.
void Scaler::Judge(double load, double dead_time, double chance) {
  const auto due = static_cast<std::size_t>(std::min(dead_time, kDeadTimeMax) + 0.5);
  while (forecasts_.size() > due) forecasts_.pop_front();
  if (forecasts_.size() == due) {
    demand_.Missed(load - forecasts_.front(), chance);
    forecasts_.pop_front();
  }
  demand_.Add(load, chance);
  forecasts_.push_back(demand_.Now().Forecast(dead_time));
}

void Scaler::Remember(std::deque<Need>& highest, const Need& need, Duration window) {
  while (!highest.empty() && highest.back().replicas <= need.replicas) highest.pop_back();
  highest.push_back(need);
  while (highest.front().at + window < need.at) highest.pop_front();
}

std::int64_t Scaler::Most() const {
  if (futility_.IsInDoubt()) return level_;
  return std::clamp(futility_.Ceiling().value_or(goal_.max), goal_.min, goal_.max);
}

ScaleDecision Scaler::Bounded() {
  const std::int64_t inside = std::clamp(level_, goal_.min, goal_.max);
  ScaleDecision decision;
  decision.level = inside;
  if (inside == level_) return decision;
  decision.cause = ScaleDecision::Cause::kBounds;
  decision.changed = true;
  decision.reason = fmt::format(
      "{} to {} replicas: the service is configured for {}", level_, inside,
      inside > level_ ? fmt::format("at least {}", goal_.min) : fmt::format("at most {}", goal_.max));
  level_ = inside;
  return decision;
}

// Why more are needed: the load beside what one replica is to bear, and what goes wrong meanwhile.
std::string Scaler::Numbers(const ScaleSample& sample) const {
  const std::optional<double> capacity = this->capacity();
  if (!capacity)
    return fmt::format("{} requests are in flight, and the capacity of one replica is not known yet",
                       Rounded(sample.in_flight));
  const DemandEstimate& demand = demand_.Now();
  const double load =
      demand.Forecast(ToSeconds(sample.start_up + kSensing) * RuleOfSafety(goal_.safety).ahead);
  const bool grows = load > std::max(demand.level, demand.surge) * kGrowthTold;
  const auto replicas = static_cast<double>(std::max<std::int64_t>(sample.healthy, 1));
  const char* rising = grows ? " and rising" : "";
  std::string words;
  switch (goal_.target) {
    case ScaleGoal::Target::kAutomatic:
      words = fmt::format("{} requests/s {}, and one replica serves {}/s", Rounded(load),
                          grows ? "are expected" : "come in", Rounded(*capacity));
      break;
    case ScaleGoal::Target::kInFlight:
      words = fmt::format("each replica has {} concurrent requests{}, and the target is {}",
                          Rounded(sample.in_flight / replicas), rising, Rounded(*capacity));
      break;
    case ScaleGoal::Target::kCpuShare:
      words = fmt::format("each replica uses {:.0f} % of its CPU{}, and the target is {:.0f} %",
                          sample.cpu_share.value_or(0) * 100, rising, *capacity * 100);
      break;
    case ScaleGoal::Target::kMessages:
      words = fmt::format("the NATS subject receives {} messages/s per replica{}, and the target is {}",
                          Rounded(sample.app_metric.value_or(0) / replicas), rising, Rounded(*capacity));
      break;
    case ScaleGoal::Target::kAppMetric:
      words = fmt::format("the metric is {} per replica{}, and the target is {}",
                          Rounded(sample.app_metric.value_or(0) / replicas), rising, Rounded(*capacity));
      break;
  }
  if (sample.refused >= 1) return words + fmt::format("; {}/s are refused", Rounded(sample.refused));
  if (sample.backlog > replicas) return words + fmt::format("; {} wait", Rounded(sample.backlog));
  return Whole(load / *capacity) < level_ ? words + "; that includes spare capacity for peaks" : words;
}

ScaleDecision Scaler::Raise(Time now, const ScaleSample& sample) {
  const std::int64_t wanted = std::min(Whole(need_), Most());
  const std::int64_t before = level_;
  level_ = std::max(level_, wanted);
  // What is wanted back a moment after it was sent away was sent away too soon. A jump that nothing announced
  // may come again; it is answered by several raises while it is being understood, which are one.
  const bool jump = demand_.Now().surge > 0 || demand_.Now().seconds < kJumpSeconds;
  if (jump && now - jumped_ >= kSameJump) {
    Jumped(now, ToSeconds(sample.start_up + kSensing));
  } else if (ever_lowered_ && now - lowered_ < down_window_ && down_window_ < kWindowFlap) {
    down_window_ = std::min(down_window_ * 2, kWindowFlap);
    flap_checked_ = now;
  }
  const char* remark = Whole(need_) > goal_.max ? ", its maximum" : "";
  if (futility_.IsFutile()) remark = ", to test whether more replicas help now";
  return {.level = level_,
          .cause = ScaleDecision::Cause::kUp,
          .changed = true,
          .capped = Whole(need_) > goal_.max,
          .reason = fmt::format("{} to {} replicas{}: {}", before, level_, remark, Numbers(sample))};
}

// Jumps that keep coming find what the last one needed; what comes alone, twice, or seldom, is not waited
// for. How long waiting pays depends on what it saves: a dead time of too little.
void Scaler::Jumped(Time now, double dead_time) {
  const double gap = ToSeconds(now - jumped_);
  const double before = std::exchange(jump_gap_, gap);
  jumped_ = now;
  Duration window = kWindowFlap;
  if (before > 0 && std::max(gap, before) <= kGapHeld * dead_time) {
    const double held = kGapWindows * (gap + before) / 2;
    window = std::clamp(Duration(static_cast<std::int64_t>(held * 1e9)), kWindowFlap, kWindowMax);
  }
  down_window_ = std::max(down_window_, window);
  flap_checked_ = now;
}

ScaleDecision Scaler::Lower(Time now, double band, const SafetyRule& rule) {
  const std::int64_t needed = Whole(highest_.front().replicas + band / 2);
  const std::int64_t floor = std::max(goal_.min, needed);
  const auto part =
      static_cast<std::int64_t>(std::ceil(rule.step_share * static_cast<double>(level_ - floor)));
  const std::int64_t before = level_;
  level_ -= std::max<std::int64_t>(1, part);
  lowered_ = now;
  ever_lowered_ = true;
  return {.level = level_,
          .cause = ScaleDecision::Cause::kDown,
          .changed = true,
          .reason = fmt::format(
              "{} to {} replicas: in the last {:.0f} s the load required a replica count of at most {}",
              before, level_, ToSeconds(rule.Window(down_window_)), needed)};
}

ScaleDecision Scaler::Decide(Time now, const ScaleSample& sample, double band, const SafetyRule& rule) {
  ScaleDecision hold{.level = level_, .capped = Whole(need_ - band / 2) > goal_.max};
  if (Whole(need_ - band / 2) > level_ && level_ < Most()) return Raise(now, sample);
  if (Whole(highest_.front().replicas + band / 2) >= level_ || level_ <= goal_.min) return hold;
  if (now - blind_ < down_window_) {
    hold.cause = ScaleDecision::Cause::kUncertain;
    return hold;
  }
  return now - lowered_ < rule.step_down ? hold : Lower(now, band, rule);
}

// The default safety keeps the level between its present need and the highest of its window.
ScaleDecision::BySafety Scaler::Compare(double band) const {
  const auto bounded = [this](double need) { return std::clamp(Whole(need), goal_.min, Most()); };
  if (goal_.safety < kSafetyDefault && level_ < bounded(usual_need_ - band / 2))
    return ScaleDecision::BySafety::kFewer;
  const std::int64_t kept = std::min(level_, bounded(highest_.front().replicas + band / 2));
  if (goal_.safety > kSafetyDefault && kept > bounded(usual_highest_.front().replicas + band / 2))
    return ScaleDecision::BySafety::kMore;
  return ScaleDecision::BySafety::kSame;
}

ScaleDecision Scaler::Step(Time now, const std::optional<ScaleSample>& sample) {
  const std::int64_t before = level_;
  const FutilityNews news = sample ? futility_.Step(now, *sample, level_) : FutilityNews::kNone;
  ScaleDecision decision = FollowLoad(now, sample);
  decision.futility = news;
  if (level_ > Most()) {
    decision.level = level_ = Most();
    decision.cause = ScaleDecision::Cause::kFutile;
    decision.changed = true;
    decision.reason =
        fmt::format("{} to {} replicas: more replicas have not brought more answers", before, level_);
  }
  futility_.RecordLevel(level_);
  return decision;
}

ScaleDecision Scaler::FollowLoad(Time now, const std::optional<ScaleSample>& sample) {
  ScaleDecision decision = Bounded();
  const bool metric_missing =
      sample && ((goal_.target == ScaleGoal::Target::kCpuShare && !sample->cpu_share) ||
                 (goal_.target >= ScaleGoal::Target::kAppMetric && !sample->app_metric));
  if (!sample || metric_missing || sample->coverage < 0.5) {
    blind_ = now;
    return decision;
  }
  if (sample->coverage < kCoverageFull) blind_ = now;
  capacity_.Observe(*sample);
  // What the silent ones carry is taken to be like what the others carry.
  const double load = Load(*sample) / sample->coverage;
  Judge(load, ToSeconds(sample->start_up + kSensing), Chance(*sample));
  if (goal_.safety < kSafetyDefault) Push(loads_, load, kPastSeconds);
  const auto capacity = this->capacity();
  if (!capacity && (sample->queued > 0 || sample->refused > 0)) {
    blind_ = now;
    return decision;
  }
  // So far there was too little to learn from. A request keeps at most one replica busy, so there are never
  // more needed than requests in flight; a trickle needs one.
  const SafetyRule rule = RuleOfSafety(goal_.safety);
  usual_need_ = capacity ? ComputeNeed(*sample, *capacity, {}) : std::max(1.0, sample->in_flight);
  if (now - flap_checked_ > down_window_ * 2 && down_window_ > kWindowMin) {
    down_window_ = std::max(down_window_ / 2, kWindowMin);
    flap_checked_ = now;
  }
  Remember(usual_highest_, {now, usual_need_}, down_window_);
  if (rule.cheap) {
    need_ = capacity ? CheapNeed(*sample, *capacity, rule)
                     : Lasting(needs_, sample->in_flight, rule.cheap->lasts_s, level_);
  } else {
    need_ = capacity && goal_.safety != kSafetyDefault ? ComputeNeed(*sample, *capacity, rule) : usual_need_;
  }
  Remember(highest_, {now, need_}, rule.Window(down_window_));

  const double band = capacity ? std::max(kBandMin, kBandNoise * demand_.Now().noise / *capacity) : kBandMin;
  ScaleDecision moved = Decide(now, *sample, band, rule);
  if (moved.changed) {
    decision = std::move(moved);
    if (goal_.safety != kSafetyDefault) decision.reason += fmt::format("; safety is {}", goal_.safety);
  } else {
    decision.capped = moved.capped;
    if (moved.cause == ScaleDecision::Cause::kUncertain) decision.cause = moved.cause;
  }
  decision.by_safety = Compare(band);
  return decision;
}

}  // namespace hs
