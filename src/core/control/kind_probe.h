// Tests whether the requests of one kind wait for each other inside the replicas.
//
// Long polls that are often answered early fill the limit as slow pages do, and their first answers give far too short a
// normal time. Only more requests tell the two apart: saturated replicas answer as many as before, while the answers to
// polls grow with their number. So a probe gives the kind more places, and weighs both explanations after each look
// (a sequential probability ratio test, Wald 1945).
//
// A probe of saturated replicas makes a wave of answers late. So it needs a sign of room, and the pauses between probes grow.
//
// Pure. Times are seconds.
#pragma once

#include <optional>

#include "core/control/limit_tick.h"

namespace hs {

// The measurements of one kind since the last look.
struct ProbeTick {
  double seconds = 0;
  double inside = 0;
  double answers = 0;
  // The time of its prompt answers, divided by its requests that were inside for all of that time. 0: unknown
  double took_each = 0;
  double normal = 0;
  AnswerTimes others{};       // of the other kinds that are known to be work
  bool is_held_back = false;  // Requests wait, and the kind has a large part of the places.
  bool is_work = false;       // Calm has shown that, or the replicas' use of the processor may.
};

class KindProbe {
 public:
  // Returns the mean time of the kind's requests when a probe has found that they do not wait for each other.
  std::optional<double> Step(const ProbeTick& tick);
  // Returns the places that the kind gets beyond the limit.
  double places() const { return places_; }

 private:
  struct Span {
    double seconds = 0, inside_seconds = 0, answers = 0;

    void Add(const ProbeTick& tick);
    void Fade(double factor);
    // Returns the mean time of a request (Little's law).
    double Took() const;
  };
  // Sums that fade, over the time in which the kind was held back and no probe ran.
  struct Baseline : Span {
    double early = 0;               // answers that came far sooner than a queue of the requests inside allows
    double silences = 0;            // of a second or more, which have ended
    double others = 0, timely = 0;  // looks with answers of other work, and those whose answers were in time

    void Fade(double factor);
  };

  bool SkipLock(const ProbeTick& tick);
  void Watch(const ProbeTick& tick);
  bool LetsOthersPass() const;
  bool IsDue(const ProbeTick& tick) const;
  double EvidenceOfRoom() const;
  std::optional<double> Judge();

  Baseline before_;
  Span latest_, during_;
  double held_ = 0;  // for how long the kind has been held back
  double silence_ = 0;
  double places_ = 0;
  double pause_ = 0, pause_left_ = 0;
};

}  // namespace hs
