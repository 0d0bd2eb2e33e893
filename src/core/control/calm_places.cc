#include "core/control/calm_places.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "core/control/queue_room.h"

namespace hs {
namespace {

constexpr double kLoss = 0.8;  // of the throughput in calm
constexpr double kEnoughAnswers = 8;
constexpr double kClearStretch = 5;
constexpr double kRise = 1.25;
// More arrivals than so many times those of the calm, plus so many a second, are a storm.
constexpr double kSteady = 2, kSteadyPages = 4, kChance = 3;
constexpr double kPortWeight = 0.3;  // of one look; a port counts few connections in a second
constexpr double kSpanLeast = 0.2, kWaitInside = 2.25, kRetryWait = 1;  // seconds
constexpr double kSpanMost = std::chrono::duration<double>(kQueueDeadline).count();
constexpr double kLook = 0.1;  // seconds
// A guess lets answers take at most so many times as long as its first ones, and so many seconds.
constexpr double kGuessGrowth = 3, kGuessTookMost = 3.75;
constexpr double kGuessedMost = 2.3;   // seconds; slower answers leave it too little to try
constexpr double kGuessPause = 600;    // seconds, after one that has ended in refusals
constexpr double kWaveEarliest = 0.6;  // of the time of the wave before

// On several boxes, a retry that stays would add to those of the others in a shared database. Behind a port, the limit
// begins so low that it must stay nevertheless.
bool MayRetryStay(const LimitTick& tick) { return tick.boxes == 1 || tick.is_bypassed; }

// Returns whether neither other boxes nor a busy processor can explain late answers.
bool IsAloneAndIdle(const LimitTick& tick) { return tick.boxes == 1 && !tick.shares_processor; }

// Returns the answers of work. In AnswerTimes::Weight, the assets of a quick page add up to a further one.
double PagesOf(const AnswerTimes& answers, const LimitTick& tick) {
  return tick.usual > 0 ? std::min(answers.count, answers.normal / tick.usual) : answers.count;
}

}  // namespace

void CalmPlaces::Arrivals::Count(double seconds, double answered, double open_now, bool is_queued) {
  recent = recent * std::exp(-seconds) + std::max(0.0, answered + open_now - std::exchange(open, open_now));
  // Doors send few requests to a box that is full, so a storm may show there only at first.
  most = std::max(recent, is_queued ? most : 0);
}

void CalmPlaces::Count(double seconds, const LimitTick& tick) {
  now_ += seconds;
  if (tick.queued == 0) unqueued_at_ = now_;
  if (tick.is_new_work) new_work_at_ = now_;
  if (tick.mistaken > 0) late_assets_at_ = now_;
  while (!looks_.empty() && now_ - looks_.front().at > kPromptSeconds) looks_.pop_front();
  if (tick.answers.count > 0) looks_.push_back({now_, tick.answers});
  const double pages = PagesOf(tick.answers, tick), stretch = tick.answers.Stretch();
  answered_ += pages;
  if (pages > 0.5)
    refuting_ = stretch <= kTimely && kTimely * stretch * tick.usual <= first_took_ ? refuting_ + pages : 0;

  const double open = tick.inside + tick.queued + tick.exempt;
  requests_.Count(seconds, tick.answers.count, open, tick.queued > 0);
  pages_.Count(seconds, pages, std::max(0.0, open - tick.quick), tick.queued > 0);
  port_share_ *= std::exp(-seconds / kSpanMost);
  if (tick.calm_share > 0) port_share_ += kPortWeight * (tick.calm_share - port_share_);
  if (tick.has_refused) return;  // Refused requests are not counted.
  if (tick.queued == 0) {
    const double fade = std::exp(-seconds / kCalmMemory);
    calm_work_ = calm_work_ * fade + tick.answers.Weight(tick.usual);
    cost_.Learn(seconds, tick);
    calm_seconds_ = calm_seconds_ * fade + seconds;
  }
  passed_ *= std::exp(-seconds / kCalmMemory);
  if (tick.calm_share > 0) passed_ += kPortWeight * (tick.calm_share * requests_.recent - passed_);
}

// The first answers of a slowdown have had few requests to wait for. Once requests queue, those of other boxes count too.
// The door does not know those of uncounted boxes, nor those that a port has let pass.
void CalmPlaces::WatchWork(const LimitTick& tick, const AnswerTimes& latest) {
  const double work = tick.answers.Weight(tick.usual);
  if (work <= 0.5) return;
  const double boxes = tick.queued > 0 ? tick.boxes : 1;
  const bool is_telling =
      boxes < kBoxesCounted && !tick.is_bypassed && !tick.has_refused && !tick.shares_processor;
  // Answers also look too late if assets have waited among them, or if the limit was cut since they came in.
  if (is_telling && has_paused_ && IsBeyondWaiting(tick.answers.Stretch(), boxes * (tick.inside + work))) {
    is_slower_ = true;
  } else if (latest.Stretch() <= kTimely) {
    is_slower_ = false;
  }
}

// A storm in a queue of workers begins with timely answers, and they go on without a pause. A slowdown begins with a pause.
void CalmPlaces::WatchPauses(double seconds, const LimitTick& tick, const AnswerTimes& latest) {
  unworked_ =
      tick.inside < 1 ? 0 : std::max(0.0, unworked_ + std::min(seconds, 2 * kLook) - tick.answers.Useful());
  const bool is_timely = tick.answers.Weight(tick.usual) > 0.5 && latest.Stretch() <= kTimely;
  if (tick.queued == 0 && (is_timely || tick.inside == 0)) has_paused_ = has_guessed_ = false;
  if (unworked_ > tick.usual + kLook) has_paused_ = true;
  const bool is_silent = tick.inside >= kQuietInside && tick.answers.Weight(tick.usual) <= 0.5;
  silence_ = is_silent ? silence_ + std::min(seconds, 2 * kLook) : 0;
  locked_in_ -= tick.answers.Weight(tick.usual);
  if (silence_ > kPromptSeconds) {
    locked_at_ = now_;
    locked_in_ = tick.inside + tick.exempt;
  }
}

AnswerTimes CalmPlaces::AnswerRate(double seconds) const {
  AnswerTimes answers;
  for (const Look& look : looks_) {
    if (now_ - look.at < 0.9 * seconds) answers.Add(look.answers);
  }
  answers.Scale(1 / seconds);
  return answers;
}

bool CalmPlaces::IsPortSteady() const { return kSteady * port_share_ >= 1; }

bool CalmPlaces::FillsProcessor(const LimitTick& tick) const {
  return cost_.FillsProcessor(tick, AnswerRate(kSpanMost).normal);
}

bool CalmPlaces::DoAssetsPass() const { return now_ - late_assets_at_ > kSpanMost; }

bool CalmPlaces::IsStorm(const LimitTick& tick) const {
  // If a new kind fills the replicas, late answers do not mean that the usual requests have become slower.
  if (now_ - new_work_at_ < kSpanMost) return true;
  // Assets follow only the pages that are answered, so the pages show a storm sooner than all requests do.
  return !IsPortSteady() && (requests_.most > kSteady * calm_.count + kChance ||
                             (DoAssetsPass() && pages_.most > kSteadyPages * PagesOf(calm_, tick) + kChance));
}

// The first answers of a slowdown are its quickest, so their number may show it before their times do.
bool CalmPlaces::ServesLess(const LimitTick& tick, const AnswerTimes& latest, double rate) const {
  // A port counts connections, and does not know how many assets followed them.
  const bool lacks_answers = rate < kLoss * calm_.count || (IsPortSteady() && latest.Stretch() > kTimely);
  return (kGain * tick.queued >= tick.inside && lacks_answers) ||
         (latest.Stretch() > kClearStretch && tick.inside < calm_.count * latest.took / latest.count);
}

// Many replicas behind one database have few busy workers each, and so do replicas that wait for their processor.
// Slow answers may be due to waiting or not, and only a retry tells which.
bool CalmPlaces::MayHaveIdleWorkers(const LimitTick& tick, const AnswerTimes& answers) const {
  const double stretch = answers.Stretch();
  // The retries of several boxes add up in a shared database.
  const bool is_cheap = tick.boxes == 1 || stretch * tick.usual < kRetryWait;
  const bool is_untried = reached_ == kUnbounded && stretch > kGain && is_cheap;
  return tick.replicas == 1 && !tick.shares_processor &&
         (is_untried || IsBeyondWaiting(stretch, tick.inside));
}

// Only work is counted, since a client that has left asks for no assets.
bool CalmPlaces::IsWorthRetrying(const LimitTick& tick) const {
  const AnswerTimes rate = AnswerRate(kSpanMost);
  const double work = rate.Weight(tick.usual);
  // Scaling may have put many replicas on several boxes behind one database. A retry would only add to its queue.
  if ((tick.boxes > 1 && tick.replicas > 1) || now_ < retry_at_ || work == 0) return false;
  // Answers that a locked database has held up would make every time of the retry look short.
  double pause = 0, later = now_;
  for (auto look = looks_.rbegin(); look != looks_.rend(); ++look)
    pause = std::max(pause, std::exchange(later, look->at) - look->at);
  if (pause > kRetryWait && pause * work > 2 * kEnoughAnswers) return false;
  // By Little's law, these answers are those of the present limit.
  const bool is_settled = rate.took < kTimely * tick.inside && tick.inside < kTimely * rate.took;
  const double expected = IsPortSteady() || MayHaveIdleWorkers(tick, rate)
                              ? reached_
                              : std::min(reached_, calm_work_ / std::max(1.0, calm_seconds_));
  // Chance explains up to twice the root of a count.
  return is_settled && rate.Stretch() > kTimely && expected > work + 2 * std::sqrt(work / kSpanMost);
}

bool CalmPlaces::IsWorthGuessing(const LimitTick& tick, double stretch, double work_took) const {
  // The pause of a slowdown that has long had its places says nothing about a storm. A port needs them anew for each overflow.
  if (now_ < guess_at_ || (places_ > 0 && !tick.is_bypassed && unqueued_at_ - began_at_ > kSpanMost))
    return false;
  return has_paused_ && !has_guessed_ && IsAloneAndIdle(tick) && !tick.has_refused && tick.queued > 0 &&
         stretch > kTimely && work_took <= kGuessedMost && IsStorm(tick);
}

void CalmPlaces::Begin(Ground ground, const LimitTick& tick, double work_took) {
  ground_ = ground;
  has_guessed_ = has_guessed_ || ground == Ground::kGuess;
  first_took_ = work_took;
  if (is_retry()) first_took_ = std::min(work_took, AnswerRate(kSpanMost).took / WorkRate(kSpanMost, tick));
  tried_ = first_inside_ = tick.inside;
  began_at_ = now_;
  answered_ = PagesOf(tick.answers, tick);
  places_ = refuting_ = 0;
}

double CalmPlaces::TookMost() const {
  switch (ground_) {
    case Ground::kSlowdown:
      return first_took_ + kWaitInside;
    case Ground::kGuess:
      return std::min({kGuessGrowth * first_took_, first_took_ + kWaitInside, kGuessTookMost});
    case Ground::kRetry:
      return std::min({kGain * first_took_, first_took_ + kRetryWait, kSpanMost});
  }
  std::unreachable();
}

void CalmPlaces::Raise(const LimitTick& tick, double span, double needed) {
  // A few answers may be missing by chance, and the retry would then try nothing.
  const double first_rate = tick.boxes == 1 ? first_inside_ / first_took_ : 0;
  const double rate =
      is_retry() ? std::max(first_rate, WorkRate(std::max(span, first_took_), tick)) : WorkRate(span, tick);
  // Only pages wait inside, and they leave at their own rate, unless a slowdown has hit the assets too.
  const AnswerTimes answers = AnswerRate(span);
  const bool holds_pages = answers.count > 0 && (DoAssetsPass() || ground_ != Ground::kSlowdown);
  const double page_share =
      holds_pages ? std::min(1.0, PagesOf(answers, tick) / answers.Weight(tick.usual)) : 1;
  const double places = std::min({kGain * needed, page_share * rate * TookMost(),
                                  cost_.RateMost(tick, now_ - unqueued_at_) * span,
                                  kLimitMax * std::max<double>(1, tick.replicas)});
  // The first wave of answers is still coming. Behind a port, it may have waited for the requests that were let pass.
  const bool is_first_wave = places_ == 0 && (is_retry() || !tick.is_bypassed || IsAloneAndIdle(tick));
  if (is_first_wave || places > kRise * tried_) {
    // Assets make the pages among them look quicker.
    proven_at_ = now_ + (ground_ == Ground::kGuess ? kTimely * std::max(span, first_took_) : kRise * span);
    tried_ = std::max(places, tick.inside);
  }
  places_ = std::max(places_, places);
}

// In saturated replicas, the time grows as the requests inside do. With room it stays. The root lies halfway between.
// That does not hold if other boxes share the workers, or if the requests share a processor and end together.
bool CalmPlaces::HasFoundRoom(const LimitTick& tick, double work_took) const {
  const double growth = tick.inside / first_inside_;
  if (tick.boxes > 1 || tick.shares_processor || growth < kTimely) return false;
  const double took_most = std::sqrt(growth) * first_took_;
  return work_took <= took_most && tick.inside <= took_most * WorkRate(std::max(kSpanLeast, work_took), tick);
}

bool CalmPlaces::AnswersMore(const LimitTick& tick) const {
  return WorkRate(kSpanMost, tick) * first_took_ >= kRise * first_inside_;
}

bool CalmPlaces::IsOver(const LimitTick& tick, double work_took) const {
  // More answers than requests that were inside, or timely ones: the pause came from a lock, or from the requests that a
  // port let pass.
  const bool is_quick_again =
      (now_ < began_at_ + kWaveEarliest * first_took_ && answered_ > kRise * first_inside_ + 0.5) ||
      refuting_ > 1.5;
  if (!is_retry()) return tick.refuses || (ground_ == Ground::kGuess && is_quick_again);
  // Near the capacity, the places may hold the whole queue, and nothing is refused.
  if (!tick.refuses) {
    return now_ > proven_at_ + kSpanMost && tick.inside > kTimely * first_inside_ &&
           work_took > kRise * first_took_ && !AnswersMore(tick);
  }
  // A retry that has cost no time waits for a second wave of answers, since their number varies by chance.
  return now_ >= proven_at_ + (MayRetryStay(tick) && work_took <= kRise * first_took_ ? first_took_ : 0);
}

double CalmPlaces::End(const LimitTick& tick, double work_took) {
  const bool has_room = HasFoundRoom(tick, work_took);
  // The latest answers were let in since the places began.
  const bool were_tried = now_ - began_at_ >= work_took;
  const double work = WorkRate(kSpanMost, tick);
  // An app that serves the newest request first hides its backlog from the times of its answers.
  if (is_retry() && work > 0) work_took = std::max(work_took, tick.inside / work);
  const bool has_cost_time = !has_room && work_took > kRise * first_took_;
  // The first answers of a slowdown are its quickest, and some may be from before it.
  const bool is_comparable = tick.boxes > 1 || (is_retry() && were_tried) ||
                             (ground_ == Ground::kSlowdown && first_took_ >= kLate * tick.usual);
  if (has_cost_time && is_comparable) reached_ = work;
  retry_at_ = now_ + retry_pause_;
  retry_pause_ = std::min(kGain * retry_pause_, kCalmMemory);
  places_ = 0;
  if (ground_ == Ground::kGuess && tick.refuses) guess_at_ = now_ + kGuessPause;
  if (ground_ == Ground::kGuess) return 0;  // It also brings more answers if the first ones were held up.

  const double took = std::min(first_took_, work_took);
  if (has_room || (!has_cost_time && AnswersMore(tick))) return took;
  // The first answers may have waited inside, as those of any limit do.
  return is_retry() || IsStorm(tick) ? 0 : took / kGain;
}

double CalmPlaces::Step(double seconds, const LimitTick& tick, const AnswerTimes& latest,
                        const AnswerTimes& calm) {
  Count(seconds, tick);
  WatchWork(tick, latest);
  WatchPauses(seconds, tick, latest);
  calm_ = calm;
  if (passed_ > calm.count && latest.count > 0) {
    calm_ = latest;
    calm_.Scale(passed_ / latest.count);
  }
  reached_ *= 1 + seconds / kCalmMemory;
  if (!tick.has_refused) {
    reached_ = kUnbounded;
    retry_pause_ = kSpanMost;
    retry_at_ = now_ + retry_pause_;
  }
  // The limit itself has just tried more, and has yet to judge the answers.
  if (places_ == 0 && tick.boxes == 1 && tick.inside > kLate * AnswerRate(kSpanMost).took)
    retry_at_ = std::max(retry_at_, now_ + kSpanMost);

  const double stretch = latest.Stretch(), took = latest.count > 0 ? latest.took / latest.count : 0;
  // Quick requests would hide late pages in the mean.
  const double work_took = std::max(took, stretch * tick.usual);
  if (places_ > 0 && IsOver(tick, work_took)) return End(tick, work_took);
  // Replicas that serve less than in calm may have few workers, so they get places only for the usual traffic.
  const bool is_slower =
      is_slower_ && stretch > kLate && AnswerRate(std::max(kSpanLeast, work_took)).count >= calm_.count;
  const double span = std::max(kSpanLeast, work_took);
  // The answers after a lock have waited behind its backlog. Long polls among it are not answered soon.
  if (places_ == 0 && locked_in_ > 0 && now_ < locked_at_ + kPromptSeconds) return 0;
  if (!is_slower && IsWorthGuessing(tick, stretch, work_took)) {
    Begin(Ground::kGuess, tick, work_took);
    Raise(tick, span, tick.inside + tick.queued);
  }
  const bool stays = is_guess() || (places_ > 0 && is_retry() && MayRetryStay(tick));
  const bool retries = places_ > 0 ? is_retry() : tick.has_refused;
  if (work_took > (retries ? kSpanMost : kPromptSeconds)) {
    if (places_ > 0) End(tick, work_took);
  } else if (tick.queued == 0) {
    // A crowd by chance can look like a slowdown, and must not leave its places to the next storm.
    const bool is_over = latest.count >= kEnoughAnswers && stretch <= kTimely;
    if (is_guess() && now_ > proven_at_ + kSpanMost) ground_ = Ground::kSlowdown;  // All are served.
    // Few are inside between two waves. A port lets its connections pass again after seconds, and soon overflows anew.
    const double kept = places_ * std::exp(-seconds / (passed_ >= 1 ? ToSeconds(kOverloadEcho) : kSpanMost));
    places_ = is_over || (tick.inside == 0 && kept <= kChance)
                  ? 0
                  : std::min(places_, std::max(kept, kGain * tick.inside + kChance));
  } else if (took > 0 &&
             (is_slower || stays || !IsStorm(tick) || (retries && MayHaveIdleWorkers(tick, latest)))) {
    const double rate = AnswerRate(std::max(span, std::min(now_ - unqueued_at_, kSpanMost))).count;
    if (places_ == 0) {
      if (!(retries ? IsWorthRetrying(tick) : is_slower || ServesLess(tick, latest, rate))) return 0;
      Begin(retries ? Ground::kRetry : Ground::kSlowdown, tick, work_took);
    }
    Raise(tick, span,
          IsPortSteady() || retries || is_slower || is_guess()
              ? tick.inside + tick.queued
              : calm_.count * std::max(took, tick.inside / std::max(1.0, rate)));
  }
  return 0;
}

}  // namespace hs
