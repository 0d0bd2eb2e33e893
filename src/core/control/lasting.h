// Counts the requests inside a replica that are no work: web sockets, event streams, downloads, long polls, slow uploads.
// They get places on top of the ConcurrencyLimit, which does not see them. docs/internals/CONTROL.md, "Connections that last".
//
// Invariants:
//  1. Only the replica's answers and the passing of time make a request lasting. Nothing that a client sends does.
//  2. A replica that serves in the order of arrival has no lasting requests: its oldest request is as old as its last answer.
//  3. Without proof that the replica answers newer requests, at most kPresumedMax are taken to last. They count as work
//     again when the replica shows signs of a queue.
//
// Pure. Works on counts; no single request is known.
#pragma once

#include <deque>
#include <vector>

#include "base/time.h"

namespace hs {

inline constexpr double kPresumedMax = 1024;
// Times are known by classes, each this many times as long as the one before.
inline constexpr double kAnswerClassRatio = 2.1544;

struct TimedAnswers {
  double seconds_max = 0;  // until their headers came
  double count = 0;
};

// One replica, since the last look.
struct LastingTick {
  double inside = 0;      // now, of all kinds
  double streams = 0;     // of these: upgraded, event streams, and bodies of a known length on their way
  double open_ended = 0;  // of these: other bodies on their way, which the replica may still be working on
  std::vector<TimedAnswers> answers{};  // fastest first
  double open_ended_begun = 0;          // of the answers
  double given_up = 0;                  // by their clients
  bool waiting = false;                 // requests wait for a place now
};

struct LastingShare {
  double work = 0;         // requests inside that the limit is for
  double completed = 0;    // answers to such requests
  double places = 0;       // on top of the limit
  bool admitting = false;  // many lasting requests come at once: those in the queue are about to get places
};

// Requests of one phase (before the answer, or within its body), grouped by the look at which they were first seen.
// Times are seconds.
class RequestAges {
 public:
  struct Ends {
    double timely = 0;    // as quick as work is
    double in_order = 0;  // slower, within seconds, and among the oldest: as from a queue
    double others = 0;
    double given_up = 0;
  };

  // Requests ended whose times are known. `trusted`: requests may be presumed to last.
  Ends StepTimed(double now, double seconds, double inside, const LastingTick& tick, bool trusted);
  // Requests ended, and nobody knows which.
  void StepUntimed(double now, double inside, double begun, bool trusted);
  // Counts as work again what is presumed, and what is younger than `age`.
  void Revoke(double now, double age);

  double Lasting() const { return Count(Kind::kPresumed) + Count(Kind::kProven); }
  double Presumed() const { return Count(Kind::kPresumed); }
  double turned() const { return turned_; }  // from work to lasting, at the last look

 private:
  enum class Kind { kWork, kPresumed, kProven };
  struct Cohort {
    double at = 0;
    double count = 0;
    Kind kind = Kind::kWork;
  };

  double Count(Kind kind) const;
  double Total() const { return Count(Kind::kWork) + Lasting(); }
  // Removes requests that came after `since`, oldest first.
  void Remove(double count, double since);
  void LearnTime(double now, double seconds);
  double Bound(double now) const;
  void Age(double now, double proven_age, bool trusted);

  std::deque<Cohort> cohorts_;  // oldest first
  double usual_ = 0;            // time of the latest timely answers
  double usual_at_ = 0;
  double quickest_ = 0;  // of late; 0: none yet
  double turned_ = 0;
  double turned_at_ = 0;
};

class LastingCount {
 public:
  LastingShare Step(Time now, const LastingTick& tick);

 private:
  struct Look {
    double at = 0;
    double turned = 0;
    double streams = 0;
    double unanswered = 0;
  };
  // Looks in a row in which lasting requests ended as those of a queue do.
  struct Strain {
    double since = 0, last = 0;  // 0: there is none
    double unanswered = 0;       // at its start
    RequestAges::Ends ends{};
  };

  bool IsQueue(double now, double unanswered, const RequestAges::Ends& ends);

  RequestAges unanswered_, bodies_;
  std::deque<Look> looks_;  // of the last half second, and the one before
  Strain strain_;
  double standing_ = 0;  // seconds with a queue, less those without
  double distrusted_until_ = 0;
  double admitting_until_ = 0;
};

}  // namespace hs
