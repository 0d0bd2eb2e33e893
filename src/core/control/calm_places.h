// Keeps enough places for a service's usual traffic when its answers become slower, as they do with a slow dependency.
//
// Waiting inside saturated replicas stretches answers too, but it never lowers the throughput. So if the replicas serve less
// than in calm while steady traffic waits, the work itself has become slower. By Little's law the usual traffic then needs
//
//   places = requests a second in calm x the time that an answer takes now
//
// A first answer that is too late for even one busy worker also shows slower work. Then all that wait need places, in a storm too.
//
// A slowdown that comes with a storm's traffic may show neither. If its late answers follow a pause, a service's only box
// guesses once that the work has become slower. Requests that share a database's processor begin that way too.
//
// The replicas may have no room for that many. So they get at most what they answer in one such time plus 2.25 s.
// With room, that raises their throughput, and with it the places. Without room, it bounds the wait inside.
// By a route, PageCost also bounds them to what the processor can work off in one such time.
//
// The places end when requests are refused although they have stopped rising. The refusals may have another cause, such as
// a burst. So the places are tried again, after growing pauses, while the replicas serve clearly less than they have shown,
// or their answers are too late for even one busy worker. Answers of over twice their normal time get such tries until
// one has cost time: with the normal time alone, a slowdown would hold the limit down for ever.
//
// Invariant: there are no such places while answers take over kPromptSeconds, and no retry while they take over kQueueDeadline.
//
// Pure.
#pragma once

#include <cstdint>
#include <deque>
#include <limits>

#include "core/control/limit_tick.h"
#include "core/control/page_cost.h"

namespace hs {

class CalmPlaces {
 public:
  // `latest`: about the last 16 answers. `calm`: the answers of one second in calm.
  // When refusals end the places, returns the seconds that work now takes without waiting. Otherwise, or if unknown, 0.
  double Step(double seconds, const LimitTick& tick, const AnswerTimes& latest, const AnswerTimes& calm);

  // 0: the service has not become slower.
  double places() const { return places_; }
  // Returns whether the places have risen before any refusal, and the answers that show the effect are not due yet.
  bool is_unproven() const { return places_ > 0 && !is_retry() && now_ < proven_at_; }
  // Returns whether the places rest on a guess. The answers may then have waited, although nothing queues.
  bool is_guess() const { return places_ > 0 && ground_ == Ground::kGuess; }
  // Returns whether pages come at under half of their highest rate since requests wait. Refused ones do not count.
  bool HaveArrivalsEbbed() const { return 2 * pages_.recent < pages_.most; }
  // As PageCost::FillsProcessor.
  bool FillsProcessor(const LimitTick& tick) const;
  // AnswerTimes::Useful a second in calm, also of the traffic that only published ports have seen.
  double calm_useful() const { return calm_.Useful(); }

 private:
  enum class Ground : std::uint8_t { kSlowdown, kGuess, kRetry };  // of the places
  struct Look {
    double at = 0;
    AnswerTimes answers{};
  };
  struct Arrivals {
    double open = 0;    // at the last look
    double recent = 0;  // in about the last second
    double most = 0;    // of that, since requests wait

    void Count(double seconds, double answered, double open_now, bool is_queued);
  };
  static constexpr double kUnbounded = std::numeric_limits<double>::infinity();

  bool is_retry() const { return ground_ == Ground::kRetry; }
  void Count(double seconds, const LimitTick& tick);
  void WatchWork(const LimitTick& tick, const AnswerTimes& latest);
  void WatchPauses(double seconds, const LimitTick& tick, const AnswerTimes& latest);
  // Returns the answers a second in the last `seconds`. Two waves of answers that far apart never both count.
  AnswerTimes AnswerRate(double seconds) const;
  double WorkRate(double seconds, const LimitTick& tick) const {
    return AnswerRate(seconds).Weight(tick.usual);
  }
  // Returns whether published ports hand over about as many connections as they had in calm.
  bool IsPortSteady() const;
  // Returns whether quick requests are still quick, so that only pages hold places.
  bool DoAssetsPass() const;
  bool IsStorm(const LimitTick& tick) const;
  bool ServesLess(const LimitTick& tick, const AnswerTimes& latest, double rate) const;
  bool MayHaveIdleWorkers(const LimitTick& tick, const AnswerTimes& answers) const;
  bool IsWorthRetrying(const LimitTick& tick) const;
  bool IsWorthGuessing(const LimitTick& tick, double stretch, double work_took) const;
  void Begin(Ground ground, const LimitTick& tick, double work_took);
  // Returns the seconds that the places may make an answer take, if the replicas have no room.
  double TookMost() const;
  // `span`: the time of an answer. `needed`: the places that the usual traffic fills.
  void Raise(const LimitTick& tick, double span, double needed);
  // These compare the present with the time when the places began.
  bool HasFoundRoom(const LimitTick& tick, double work_took) const;
  bool AnswersMore(const LimitTick& tick) const;
  bool IsOver(const LimitTick& tick, double work_took) const;
  // Returns what Step does.
  double End(const LimitTick& tick, double work_took);

  // Times are seconds.
  double now_ = 0;
  std::deque<Look> looks_;  // those with answers
  AnswerTimes calm_;
  double calm_work_ = 0, calm_seconds_ = 0;  // fading sums of AnswerTimes::Weight and of time
  PageCost cost_;
  double unqueued_at_ = 0;
  double new_work_at_ = -1e9, late_assets_at_ = -1e9;
  Arrivals requests_, pages_;
  double passed_ = 0;      // requests a second that published ports let pass in calm
  double port_share_ = 0;  // a mean of LimitTick::calm_share

  bool is_slower_ = false;  // Since the answers were last timely, one has been too late for any waiting.
  double unworked_ = 0;     // the time with requests inside that no answer's normal time explains
  double silence_ = 0;      // for which a crowd inside has had no answer
  double locked_at_ = -kUnbounded;  // when that was last longer than any slowdown that gets places
  double locked_in_ = 0;            // the requests that were inside then, less the answers since
  bool has_paused_ = false, has_guessed_ = false;  // since the box was last idle, or timely
  double places_ = 0;
  double tried_ = 0, proven_at_ = 0;          // the places of the last rise, and when answers show its effect
  double first_took_ = 0, first_inside_ = 0;  // when the places began
  double began_at_ = 0, answered_ = 0;        // and the work that was answered since
  double refuting_ = 0;  // the pages in a row that were answered in time, and far sooner than those
  Ground ground_ = Ground::kSlowdown;
  double guess_at_ = 0, retry_at_ = 0, retry_pause_ = 0;
  double reached_ =
      kUnbounded;  // answers a second when more places last only cost time; it rises with its age
};

}  // namespace hs
