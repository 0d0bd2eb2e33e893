#include "core/control/limit.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/queue_room.h"

namespace hs {
namespace {

// Times are seconds.
constexpr double kCalmAfter = 1;
// In calm a replica may hold this much work for one worker, within these bounds. That holds for only a few replicas of a
// box, since they may all wait for one database.
constexpr double kCalmWork = 0.5, kCalmLeast = 8, kCalmReplicas = 3;
constexpr double kProvenMemory = 86400;
constexpr double kUnhindered = 1.25;  // a stretch
constexpr double kGrowth = 4;         // of the limit while it opens, in one answer's time
constexpr double kCutMost = 4;
constexpr double kLatestAnswers = 16, kRoundAnswers = 32;
constexpr double kRoundLeast = 0.25, kRoundMost = 4;
// A change of the requests inside by this factor shows whether the throughput follows. Chance does not explain as much.
constexpr double kComparable = 2.5;
constexpr double kProbeStep = 3;
constexpr int kProbeRoundsFirst = 2, kProbeRoundsMax = 32, kRoundsUnprobedMax = 128;

}  // namespace

void ConcurrencyLimit::Round::Fade(double factor) {
  answers.Scale(factor);
  seconds *= factor;
}

std::uint32_t ConcurrencyLimit::limit() const {
  return static_cast<std::uint32_t>(std::round(std::max(limit_, calm_places_.places())));
}

std::uint32_t ConcurrencyLimit::Step(Time time, const LimitTick& tick) {
  const double now = ToSeconds(time - Time{});
  const double seconds = limit_ == 0 ? 0 : std::max(0.0, now - looked_at_);
  looked_at_ = now;
  proven_ *= tick.has_refused ? 0 : std::exp(-seconds / kProvenMemory);
  // Answers that end together in their normal time were worked on together. The limit may have hidden more.
  if (seconds < tick.usual && tick.answers.count > 0 && tick.answers.Stretch() <= kUnhindered)
    proven_ = std::max(
        proven_,
        std::min<double>(kGain * std::min(tick.answers.Weight(tick.usual), inside_before_), kLimitAtFirst));
  least_ = std::max<double>(2, tick.replicas);
  if (tick.queued > 0) queued_at_ = now;
  if (tick.answers.count > 0 || tick.queued == 0 || (tick.computes && tick.usual > 0)) answered_at_ = now;
  latest_.Scale(std::exp(-tick.answers.count / kLatestAnswers));
  latest_.Add(tick.answers);

  if (limit_ == 0 || now - queued_at_ >= kCalmAfter) phase_ = Phase::kCalm;
  // A new agent finds the requests that an earlier one has let in.
  if (limit_ == 0 && tick.queued == 0) limit_ = kGain * tick.inside;
  if (phase_ == Phase::kCalm) {
    round_.Fade(std::exp(-seconds / kCalmAfter));
    if (!tick.has_refused) {
      calm_.Fade(std::exp(-seconds / kCalmMemory));
      calm_.answers.Add(tick.answers);
      calm_.seconds += seconds;
    }
    if (tick.queued == 0 || limit_ < kCalmLeast) Calm(tick);
    if (tick.queued > 0) {
      BeginOpening(now);
      flushed_at_ -= std::min(seconds, kCalmAfter);  // The queue may be as old as the last look.
    }
  }
  if (now > settled_at_ || phase_ != Phase::kSteering) {
    round_.answers.Add(tick.answers);
    round_.seconds += seconds;
    round_.inside_seconds += tick.inside * std::min(seconds, kCalmAfter);
  }
  if (phase_ == Phase::kOpening) {
    Open(now, seconds, tick);
  } else if (phase_ == Phase::kSteering) {
    Steer(now, tick);
  }
  // A request that gets past those that hang shows whether the replicas work.
  const double took = latest_.count > 0 ? std::min(latest_.took / latest_.count, 1.0) : 0;
  if (now - answered_at_ >= std::max({kStalledTimes * tick.usual, kGain * took, 0.1})) {
    answered_at_ = now;
    limit_ = std::max(limit_, std::min(tick.inside, kCutMost * limit_)) + 1;
  }
  AnswerTimes calm = calm_.answers;
  calm.Scale(1 / std::max(kCalmAfter, calm_.seconds));
  AdoptSlowdown(now, calm_places_.Step(seconds, tick, latest_, calm), tick);
  inside_before_ = tick.inside;
  limit_ = std::clamp(limit_, least_, kLimitMax * std::max<double>(1, tick.replicas));
  return limit();
}

double ConcurrencyLimit::Wanted(const Round& round) const {
  return round.seconds > 0 ? kGain * slowdown_ * round.answers.Useful() / round.seconds + 1 : 0;
}

void ConcurrencyLimit::Calm(const LimitTick& tick) {
  if (latest_.count >= kLatestAnswers / 2) slowdown_ = std::max(1.0, std::min(slowdown_, latest_.Stretch()));
  // The first requests that a door sees of a service may be the overflow of its port.
  const bool may_be_full = tick.is_bypassed || (tick.usual == 0 && tick.inside == 0);
  const double least = may_be_full ? kCalmLeast / 2 : kCalmLeast;
  // That port has already let in the work of the calm.
  const double unproven = tick.usual > 0 && !tick.is_filled_by_port
                              ? std::clamp<double>(kCalmWork / tick.usual, least, kLimitAtFirst)
                              : least;
  limit_ =
      std::max({unproven * (tick.has_refused ? 1 : std::min<double>(tick.replicas, kCalmReplicas)), proven_,
                kGain * tick.replicas, Wanted(round_), std::min(limit_, 1.25 * tick.inside + 4)});
}

void ConcurrencyLimit::BeginOpening(double now) {
  phase_ = Phase::kOpening;
  raised_at_ = flushed_at_ = now;
  working_ = 0;
  keeps_up_ = false;
  round_ = {};
  latest_ = {};
}

void ConcurrencyLimit::Open(double now, double seconds, const LimitTick& tick) {
  const AnswerTimes& answers = round_.answers;
  // A slowdown that has ended would make every answer look timely.
  if (latest_.count >= 4 && kGain * latest_.Stretch() < slowdown_)
    slowdown_ = std::max(1.0, latest_.Stretch());
  const double stretch = std::max(latest_.Stretch(), answers.Stretch()) / slowdown_;
  const double asked = tick.inside + tick.queued, usual = slowdown_ * tick.usual;
  // The requests that the replicas have worked on in the last answer's time. Saturation stops the growth by itself.
  const double memory = std::max({usual, seconds, 0.1});
  working_ = working_ * std::exp(-2 * seconds / memory) + slowdown_ * tick.answers.Useful() / memory;
  double raised = std::min(kGrowth * working_, kGain * asked);
  // Slow answers cannot raise the limit before the queue's deadline. No request is refused without a sign of saturation.
  const double last_moment = 0.75 * ToSeconds(kQueueDeadline);
  // The first few answers may be those of requests that came before the crowd.
  if (tick.answers.Weight(tick.usual) > 0.5)
    keeps_up_ = answers.Weight(tick.usual) > 3 && round_.inside_seconds <= kGain * answers.normal;
  if (now - answered_at_ > kTimely * usual) keeps_up_ = false;  // Those of the last rise are overdue.
  // Steady arrivals are outgrown in time if the replicas have room. Once the deadline or a full queue refuses some, they
  // seem to have ended.
  if (now - flushed_at_ < ToSeconds(kQueueDeadline) && tick.queued < 0.98 * kRoomAtFirst)
    is_burst_ = calm_places_.HaveArrivalsEbbed();
  const bool can_take_all = (keeps_up_ && is_burst_) || asked <= kUnhindered * tick.inside;
  const bool is_too_slow = can_take_all ? tick.usual >= last_moment / kGrowth
                                        : tick.usual >= last_moment && !tick.shares_processor;
  if (!tick.has_refused && now - flushed_at_ >= last_moment && is_too_slow) {
    raised = std::max(raised, asked);
    flushed_at_ = now;
  }
  if (stretch <= kTimely && raised > limit_) {
    limit_ = raised;
    raised_at_ = now;
  }
  // Slower requests may hold most places while the others are answered in their normal time.
  const double patience = stretch <= kUnhindered && !tick.has_refused ? last_moment : kRoundLeast;
  const bool may_rise = now - raised_at_ < std::max(patience, kGain * usual);
  if (answers.count < 4 || (may_rise && stretch <= kLate)) return;
  // Requests that share a processor end together, so a short round overstates their throughput.
  const double wanted = std::min(Wanted(round_), ReferToPresent(tick));
  // A few answers may be late by chance, and the load of the calm must still be served.
  const double cut = std::clamp(std::max(wanted, Wanted(calm_)), limit_ / kCutMost, limit_);
  BeginRound(now, stretch > kLate ? cut : limit_);
}

// A refusal ends the places of the calm. The times of before the slowdown would then leave most workers idle.
void ConcurrencyLimit::AdoptSlowdown(double now, double work_takes, const LimitTick& tick) {
  const double slowdown = work_takes / (tick.usual + kUnnoticed);
  if (slowdown <= kGain || calm_places_.FillsProcessor(tick)) return;
  slowdown_ = std::max(slowdown_, slowdown);
  BeginRound(now, std::min(std::max(limit_, tick.inside), ReferToPresent(tick)));
}

// The stretch of saturated replicas may still be rising, so this point can overstate their throughput.
double ConcurrencyLimit::ReferToPresent(const LimitTick& tick) {
  reference_ = {tick.inside, tick.inside / std::max(1.0, latest_.Stretch()), kLate};
  probe_ = Probe::kNone;
  rounds_until_probe_ = probe_pause_ = kProbeRoundsFirst;
  return kGain * slowdown_ * reference_.useful + 1;
}

void ConcurrencyLimit::BeginRound(double now, double limit) {
  phase_ = Phase::kSteering;
  limit = std::max(limit, least_);
  // Answers show a higher limit one answer's time later.
  if (limit > 1.25 * limit_ && latest_.count > 0) settled_at_ = now + latest_.took / latest_.count;
  limit_ = limit;
  round_ = {};
}

void ConcurrencyLimit::Steer(double now, const LimitTick& tick) {
  // The requests of a higher limit still leave.
  if (std::max(tick.inside, inside_before_) > 1.25 * limit_ + tick.replicas) {
    round_ = {};
    return;
  }
  const AnswerTimes& answers = round_.answers;
  if (answers.count < 4) return;
  const Point point{round_.inside_seconds / round_.seconds, answers.Useful() / round_.seconds, kTimely};
  const bool enough = answers.Weight(tick.usual) >= std::max(kRoundAnswers, 2 * point.inside) &&
                      round_.seconds >= kRoundLeast;
  const bool is_starved =
      IsStarved(point, tick) && answers.count >= kLatestAnswers / 2 && round_.seconds >= kRoundLeast;
  if (!enough && !is_starved && round_.seconds < kRoundMost) return;

  const Probe probed = std::exchange(probe_, Probe::kNone);
  const double slowdown_before = slowdown_;
  Compare(point, answers.Stretch());
  slowdown_ = std::min(slowdown_, SlowdownMost(point, answers.Stretch(), tick));
  if (calm_places_.FillsProcessor(tick)) slowdown_ = std::min(slowdown_, slowdown_before);
  const double stretch = answers.Stretch() / slowdown_;
  const bool has_room = probed == Probe::kNone && stretch <= kUnhindered && tick.queued > 0;
  if (slowdown_ > 1.1 * slowdown_before || has_room) return BeginOpening(now);
  const double wanted = std::clamp(Wanted(round_), stretch <= kTimely ? limit_ : limit_ / kCutMost,
                                   std::max(limit_, kGain * point.inside + 1));
  if (slowdown_ < slowdown_before / kTimely) rounds_until_probe_ = probe_pause_ = kProbeRoundsFirst;
  if (probed == Probe::kNone && --rounds_until_probe_ <= 0) probe_ = ChooseProbe(point, answers, tick);
  if (probe_ == Probe::kNone) return BeginRound(now, wanted);
  rounds_until_probe_ = probe_pause_ = std::min(kProbeRoundsMax, 4 * probe_pause_);
  last_probe_ = probe_;
  reference_ = point;
  BeginRound(now, probe_ == Probe::kUp ? point.inside * kProbeStep : point.inside / kProbeStep);
}

// To one box, the requests of other boxes in a shared database look like a slowdown. If each box let more in for that,
// all answers would come too late. So a long slowdown counts only as far as it costs throughput that the box had in calm.
double ConcurrencyLimit::SlowdownMost(const Point& point, double stretch, const LimitTick& tick) const {
  return std::max({1.0, kProbedSeconds / (tick.usual + kUnnoticed),
                   stretch * kTimely / kGain * calm_places_.calm_useful() / point.useful});
}

// Returns whether the normal times are clearly too short.
bool ConcurrencyLimit::IsStarved(const Point& point, const LimitTick& tick) const {
  return IsBeyondWaiting(round_.answers.Stretch() / slowdown_, kGain * tick.boxes * point.inside);
}

// A stretch of 2 may be the work of this limit, or a slowdown. Only another limit tells which.
ConcurrencyLimit::Probe ConcurrencyLimit::ChooseProbe(const Point& point, const AnswerTimes& answers,
                                                      const LimitTick& tick) const {
  const bool is_slow = answers.took > kProbedSeconds * answers.Weight(tick.usual);
  if (slowdown_ > 1 && point.inside >= kProbeStep * least_ && (is_slow || last_probe_ == Probe::kUp))
    return Probe::kDown;
  if (calm_places_.FillsProcessor(tick)) return Probe::kNone;
  const bool is_doubtful =
      Wanted(round_) < 0.8 * point.inside ||
      (rounds_until_probe_ <= -kRoundsUnprobedMax && answers.Stretch() > kGain * slowdown_);
  // Many replicas behind one database are starved too, since each gets a request.
  const bool is_starved = IsStarved(point, tick) && point.inside <= kGain * least_;
  return (is_starved && tick.replicas == 1) || ((is_starved || is_doubtful) && !is_slow) ? Probe::kUp
                                                                                         : Probe::kNone;
}

// The throughput of saturated replicas stays when they get fewer requests.
void ConcurrencyLimit::Compare(const Point& point, double stretch) {
  const auto [low, high] =
      std::minmax({reference_, point}, [](auto& a, auto& b) { return a.inside < b.inside; });
  const bool is_comparable = low.useful > 0 && low.inside > 0 && high.inside >= kComparable * low.inside;
  // A limit that sinks slowly is compared with where it began.
  if (is_comparable || point.inside >= 0.9 * reference_.inside || reference_.stretch_least == kLate)
    reference_ = point;
  slowdown_ = std::clamp(stretch, 1.0, slowdown_);
  if (!is_comparable) return;
  const double followed = std::log(high.useful / low.useful) / std::log(high.inside / low.inside);
  const double stretch_low = low.inside / low.useful;
  if (followed < 0.15) slowdown_ = std::clamp(stretch_low / kTimely, 1.0, slowdown_);
  // A box with more requests inside also takes throughput from other boxes that share its bottleneck.
  if (followed > (point.inside == high.inside ? 0.8 : 0.65) && stretch_low > high.stretch_least * slowdown_)
    slowdown_ = std::min(stretch_low, std::max(stretch, slowdown_));
}

}  // namespace hs
