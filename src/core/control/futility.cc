#include "core/control/futility.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace hs {
namespace {

// docs/internals/CONTROL.md argues for these.
constexpr double kUnservedShare = 0.1;  // of the arrivals; above it a second is overloaded
constexpr double kMoreReplicas = 1.5;   // the least ratio of two stages that are compared
constexpr double kSameReplicas = 0.2;   // share by which the replicas of one stage may differ
constexpr double kCpuShareBusy = 0.7;   // share of their CPU above which replicas wait for nothing else
constexpr double kGainCertain = 3;      // standard errors
constexpr double kGainLikely = 2;
constexpr double kSameAnswers = 1.05;  // a smaller ratio of answers is no difference
constexpr double kLateAnswerSeconds = 2;
constexpr double kGainWorthReplica = 1.15;
constexpr double kChangedAnswers = 1.25;
constexpr double kCalmFade = 0.95;    // with each calm second that has answers
constexpr int kSecondsUnsettled = 2;  // loads are that much older than replica counts
constexpr int kSecondsCalm = 10;      // without overload, after which it is over
constexpr int kSecondsUntested = 20;  // the longest that a pool waits for a comparison
// In seconds of one stage:
constexpr std::size_t kStageMin = 3;
constexpr std::size_t kStagePatienceMin = 8;
constexpr std::size_t kStageOutage = 20;  // a database that is locked for 15 s is back by then
constexpr std::size_t kStagePatienceMax = 40;
constexpr std::size_t kStageMax = kStagePatienceMax + kStageOutage;
constexpr Duration kRetryPauseMin = 30s;
constexpr Duration kRetryPauseMax = 300s;

bool TurnsRequestsAway(const ScaleSample& sample) {
  const double few = kUnservedShare * sample.arrivals;
  return sample.refused + sample.abandoned > few ||
         sample.backlog > std::max(few, static_cast<double>(sample.healthy));
}

// A door that takes waiting requests for long polls admits them all, and they wait inside the replicas.
bool HasLateAnswers(const ScaleSample& sample) {
  return sample.completions < sample.arrivals / 2 && sample.response_mean_s.value_or(0) > kLateAnswerSeconds;
}

// In the first seconds of an overload, the requests pile up inside the replicas, and none is lost yet. A single
// request may just be answered in the next second.
bool IsOverloadedSecond(const ScaleSample& sample) {
  return sample.has_answers && sample.healthy > 0 &&
         (TurnsRequestsAway(sample) ||
          sample.arrivals - sample.completions > std::max(1.0, kUnservedShare * sample.arrivals));
}

// Returns by how many standard errors the rate of `one` exceeds `factor` times the rate of `other`. If the
// two were equal, the answers would be split between them binomially.
double ExcessOfRate(const StageAnswers& one, const StageAnswers& other, double factor) {
  const double all = one.answers + other.answers;
  const double share = one.seconds / (one.seconds + other.seconds / factor);
  return all <= 0 ? 0 : (one.answers - all * share) / std::sqrt(all * share * (1 - share));
}

// Returns the fewest replicas that give the answers of `more`, if each answers as many as in `fewer`. The first
// verdict has few seconds to go by, and errs towards a replica too many. Retries must not add one by chance.
std::int64_t EnoughReplicas(const StageAnswers& fewer, const StageAnswers& more, bool is_retry) {
  const double gain = more.PerSecond() / fewer.PerSecond();
  const bool has_gained =
      ExcessOfRate(more, fewer, kSameAnswers) >= kGainLikely || (!is_retry && gain > kGainWorthReplica);
  return std::llround(has_gained ? std::ceil(fewer.replicas * gain) : fewer.replicas);
}

int Doubled(int repeats) { return 1 << std::min(repeats, 8); }

}  // namespace

void FutilityDetector::Inherit(Time now, std::int64_t level) {
  verdict_ = Verdict{.enough = level, .answers = std::nullopt, .since = now};
}

std::optional<std::int64_t> FutilityDetector::Ceiling() const {
  if (!verdict_) return std::nullopt;
  return verdict_->enough * (verdict_->is_retrying ? 2 : 1);
}

void FutilityDetector::RecordLevel(std::int64_t level) {
  if (overload_.base && !overload_.seconds_risen &&
      static_cast<double>(level) >= kMoreReplicas * overload_.base->replicas)
    overload_.seconds_risen = 0;
}

bool FutilityDetector::IsUntested() const {
  if (verdict_ || lacks_cpu_ || seconds_calm_ > 1) return false;
  if (overload_.is_in_doubt) return true;
  if (overload_.has_helped || !overload_.seconds_risen) return false;
  // Until the new replicas are reported, nothing says whether any of them fit.
  return *overload_.seconds_risen <= (overload_.can_compare ? kSecondsUntested : kSecondsUnsettled);
}

bool FutilityDetector::Record(const ScaleSample& sample, bool is_overloaded) {
  const auto replicas = static_cast<double>(sample.healthy);
  const double answers = std::max(0.0, sample.completions - sample.errors);
  seconds_silent_ = is_overloaded && answers <= 0 ? seconds_silent_ + 1 : 0;
  // A service that answers nothing shows no capacity, and neither does the burst when it goes on.
  if (std::abs(replicas - stage_replicas_) > kSameReplicas * stage_replicas_ || seconds_silent_ > 1) {
    stage_.clear();
    stage_replicas_ = replicas;
    seconds_unsettled_ = kSecondsUnsettled;
  }
  if (!is_overloaded) stage_.clear();
  if (seconds_unsettled_ > 0) {
    --seconds_unsettled_;
    return false;
  }
  if (!is_overloaded || sample.coverage < kCoverageFull) return false;
  stage_.push_back({replicas, answers, TurnsRequestsAway(sample) || HasLateAnswers(sample)});
  if (stage_.size() > kStageMax) stage_.pop_front();
  return answers > 0;
}

StageAnswers FutilityDetector::Sum(std::size_t from, std::size_t to) const {
  StageAnswers sum{.seconds = static_cast<double>(to - from)};
  for (std::size_t i = from; i < to; ++i) {
    sum.replicas += stage_[i].replicas;
    sum.answers += stage_[i].answers;
  }
  sum.replicas /= sum.seconds;
  return sum;
}

// What starts slowly also warms up slowly. Each retry waits twice as long, in case the wait was too short.
std::size_t FutilityDetector::Patience(const ScaleSample& sample) const {
  const auto first = std::max(kStagePatienceMin, static_cast<std::size_t>(ToSeconds(sample.start_up)));
  return std::min(kStagePatienceMax,
                  first * static_cast<std::size_t>(verdict_ ? Doubled(verdict_->repeats + 1) : 1));
}

bool FutilityDetector::IsComparable(double replicas, std::int64_t level) const {
  if (!overload_.base || (verdict_ && !verdict_->is_retrying)) return false;
  if (replicas >= kMoreReplicas * overload_.base->replicas) return true;
  // The service's maximum may leave a retry no room for more.
  return verdict_ && level > verdict_->enough && replicas >= static_cast<double>(level) &&
         replicas > overload_.base->replicas;
}

FutilityNews FutilityDetector::Lift(FutilityNews news) {
  return std::exchange(verdict_, std::nullopt) ? news : FutilityNews::kNone;
}

void FutilityDetector::Retry(Time now, std::int64_t level) {
  verdict_->enough = std::max(verdict_->enough, level);  // The service's minimum may be higher.
  verdict_->is_retrying = true;
  verdict_->since = now;
}

// Replicas that start within a second leave no time to measure the stage before. But each replica of that stage could
// answer one request after the other, as quickly as in calm. A bound above the later answers belongs to other requests.
StageAnswers FutilityDetector::BaseFor(const StageAnswers& more) const {
  const StageAnswers& base = *overload_.base;
  if (base.seconds >= kStageMin || calm_seconds_sum_ <= 0) return base;
  const double least = base.replicas * calm_answers_ / calm_seconds_sum_;
  if (least <= base.PerSecond() || least > kChangedAnswers * more.PerSecond()) return base;
  return {.replicas = base.replicas, .answers = least * kStagePatienceMin, .seconds = kStagePatienceMin};
}

FutilityNews FutilityDetector::Compare(Time now, const ScaleSample& sample) {
  if (stage_.size() < kStageMin) return FutilityNews::kNone;
  const StageAnswers more = NewerHalf(), fewer = BaseFor(more);
  const double half_gain = (1 + more.replicas / fewer.replicas) / 2;
  const double excess = ExcessOfRate(more, fewer, half_gain);
  const bool has_collapsed = more.PerSecond() < fewer.PerSecond() / 2;
  const std::size_t patience = std::max(Patience(sample), has_collapsed ? kStageOutage : 0);
  // With few answers, certainty may never come. A wrong verdict is corrected by WatchHeld, or by the next retry.
  const bool is_overdue = stage_.size() >= patience + kStageOutage;
  if (excess >= 0 && (is_overdue || ExcessOfRate(more, fewer, 1) > kGainCertain)) {
    overload_.base = more;
    overload_.has_helped = true;
    overload_.is_in_doubt = false;
    return Lift(FutilityNews::kHelpsAgain);
  }
  const bool waits = !lacks_cpu_ && stage_.back().loses_requests;
  overload_.is_in_doubt = waits && excess < -kGainLikely;
  // Replicas warm up, or an outage has just ended.
  const bool is_rising =
      ExcessOfRate(more, OlderHalf(), kSameAnswers) > 1 ||
      ExcessOfRate(Sum(stage_.size() - kStageMin, stage_.size()), more, kChangedAnswers) > kGainLikely;
  if (!waits || is_rising || stage_.size() < patience || (excess > -kGainCertain && !is_overdue))
    return FutilityNews::kNone;
  comparison_ = {fewer, more};
  verdict_ = Verdict{.enough = EnoughReplicas(fewer, more, verdict_.has_value()),
                     .answers = more.PerSecond() > fewer.PerSecond() ? more : fewer,
                     .repeats = verdict_ ? verdict_->repeats + 1 : 0,
                     .since = now};
  overload_ = {.base = fewer, .seconds_risen = std::nullopt};
  stage_.clear();
  return FutilityNews::kFutile;
}

// More answers mean that the bottleneck has grown. Fewer may mean that too many replicas were removed.
FutilityNews FutilityDetector::WatchHeld(Time now, std::int64_t level) {
  if (stage_.size() < 2 * kStageMin) return FutilityNews::kNone;
  if (!verdict_->answers) verdict_->answers = NewerHalf();
  const StageAnswers& usual = *verdict_->answers;
  if (ExcessOfRate(Sum(stage_.size() - kStageMin, stage_.size()), usual, kChangedAnswers) > kGainCertain) {
    overload_.seconds_risen.reset();
    return Lift(FutilityNews::kAnswersRose);
  }
  const auto has_fallen = [&](const StageAnswers& half) {
    return ExcessOfRate(half, usual, 1 / kChangedAnswers) < -1;
  };
  if (has_fallen(OlderHalf()) && has_fallen(NewerHalf())) {
    verdict_->answers = NewerHalf();
    Retry(now, level);
  }
  return FutilityNews::kNone;
}

FutilityNews FutilityDetector::KeepSchedule(Time now, const ScaleSample& sample, std::int64_t level) {
  const Duration lasted = now - verdict_->since;
  if (!verdict_->is_retrying) {
    if (lasted >= std::min(kRetryPauseMax, kRetryPauseMin * Doubled(verdict_->repeats))) Retry(now, level);
    return FutilityNews::kNone;
  }
  if (lasted < 2 * sample.start_up + std::chrono::seconds(Patience(sample) + 2 * kStageOutage))
    return FutilityNews::kNone;
  // The added replicas run, and nothing speaks against them.
  if (sample.healthy > verdict_->enough && !overload_.is_in_doubt && seconds_silent_ == 0)
    return Lift(FutilityNews::kUnconfirmed);
  ++verdict_->repeats;
  verdict_->is_retrying = false;
  verdict_->since = now;
  overload_.is_in_doubt = false;
  return FutilityNews::kNone;
}

FutilityNews FutilityDetector::Step(Time now, const ScaleSample& sample, std::int64_t level) {
  const bool is_overloaded = IsOverloadedSecond(sample);
  const bool is_recorded = Record(sample, is_overloaded);
  seconds_calm_ = is_overloaded ? 0 : std::min(seconds_calm_ + 1, kSecondsCalm);
  // A replica that starts uses CPU for that.
  if (sample.starting == 0 && seconds_unsettled_ == 0)
    lacks_cpu_ = sample.needs_box || sample.cpu_share.value_or(0) > kCpuShareBusy;
  if (overload_.seconds_risen && sample.starting == 0)
    overload_.seconds_risen = std::min(*overload_.seconds_risen, kSecondsUntested) + 1;
  if (!is_overloaded) {
    if (seconds_calm_ > kSecondsUnsettled && sample.completions > 0 && sample.response_mean_s) {
      calm_answers_ = kCalmFade * calm_answers_ + sample.completions;
      calm_seconds_sum_ = kCalmFade * calm_seconds_sum_ + sample.completions * *sample.response_mean_s;
    }
    if (seconds_calm_ > 1) overload_.is_in_doubt = false;
    if (seconds_calm_ < kSecondsCalm) return FutilityNews::kNone;
    overload_ = {};
    return Lift(FutilityNews::kOverloadEnded);
  }
  if (!overload_.base) overload_.base = StageAnswers{.replicas = static_cast<double>(sample.healthy)};
  overload_.can_compare = IsComparable(static_cast<double>(sample.healthy + sample.starting), level);
  FutilityNews news = FutilityNews::kNone;
  if (is_recorded) {
    const StageAnswers latest = NewerHalf();
    const bool is_held = verdict_ && !verdict_->is_retrying;
    const bool is_better_measured = stage_.size() >= kStageMin || latest.seconds >= overload_.base->seconds;
    if (IsComparable(latest.replicas, level)) {
      news = Compare(now, sample);
    } else if (is_held ? latest.replicas <= static_cast<double>(level)
                       : latest.replicas <= overload_.base->replicas || stage_.size() == kStageMax) {
      if (is_better_measured) overload_.base = latest;
      overload_.is_in_doubt = false;
      if (is_held && sample.healthy == level) news = WatchHeld(now, level);
    }
  }
  return news == FutilityNews::kNone && verdict_ ? KeepSchedule(now, sample, level) : news;
}

}  // namespace hs
