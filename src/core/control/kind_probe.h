// Tests whether the requests of one kind wait for each other inside the replicas, and gives them places if they do not.
//
// Long polls that are often answered early fill the limit as slow pages do, and their first answers give far too short a
// normal time. Only more requests tell the two apart: saturated replicas answer as many as before, while the answers to
// polls grow with their number. So a probe gives the kind more places, and weighs both explanations after each look
// (a sequential probability ratio test, Wald 1945). The probes of ConcurrencyLimit do that for answers of under 0.7 s.
//
// A kind that has room gets twice the places that its answers need at the probed time. Those grow with a crowd of polls.
// It keeps the places of its usual crowd, which reconnects at once after a deploy or a move.
// The verdict is withdrawn if those places make the answers twice as slow, or if the crowd has gone and the answers are quick.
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
  // The time of its prompt answers, divided by its requests that were inside for all of that time. In a queue of workers,
  // that is the gap between two answers. 0: unknown
  double took_each = 0;
  double normal = 0;
  AnswerTimes others{};       // of the other kinds that are known to be work
  bool is_held_back = false;  // Requests wait, and the kind has a large part of the limit.
  bool is_calm = false;       // No request has waited or been refused for seconds.
  bool may_begin = true;      // Neither calm nor the processor shows that the kind is work.
};

// What is known of a kind whose requests do not wait for each other.
struct KindRoom {
  double took = 0;        // the mean time of a request when that was found
  double usual_open = 0;  // about the most requests inside in the last hour, while none waited
};

// A crowd whose usual number is known may connect at once.
inline double UsualPlaces(double usual_open) { return 1.25 * usual_open + 4; }
inline constexpr double kOpenMemory = 3600;  // of that number, in seconds with open requests

class KindProbe {
 public:
  void Step(const ProbeTick& tick);
  // Returns the places that the kind gets beyond the limit.
  double places() const { return places_; }
  bool is_probing() const { return phase_ == Phase::kProbing; }
  // Returns whether the kind fills the limit with requests that may be long polls.
  bool is_suspect() const { return is_suspect_; }
  // Returns whether requests may stay only because of a probe.
  bool may_delay() const { return delays_for_ > 0; }
  bool has_room() const { return phase_ == Phase::kRoom; }
  // Returns the verdict, once it has lasted into a calm.
  std::optional<KindRoom> room() const {
    return has_room() && room_.usual_open >= 1 ? std::optional(room_) : std::nullopt;
  }
  // Takes over the verdict of another box or an earlier agent, unless this one probes or has given up a probe.
  void Adopt(const KindRoom& room);

 private:
  enum class Phase : unsigned char { kWatching, kProbing, kRoom };
  struct Span {
    double seconds = 0, inside_seconds = 0, answers = 0;

    void Add(const ProbeTick& tick);
    void Fade(double factor);
    // Returns the mean time of a request (Little's law).
    double Took() const;
  };
  // Sums that fade, over the time in which the kind was held back and had no places.
  struct Baseline : Span {
    double early = 0;               // answers that came far sooner than a queue of the requests inside allows
    double silences = 0;            // of a second or more, which have ended
    double others = 0, timely = 0;  // looks with answers of other work, and those whose answers were in time

    void Fade(double factor);
  };

  void Watch(const ProbeTick& tick);
  bool MayBeLocked() const;
  void AddToBaseline(const ProbeTick& tick);
  bool LetsOthersPass() const;
  bool IsDue(const ProbeTick& tick) const;
  void Probe(const ProbeTick& tick);
  double EvidenceOfRoom() const;
  bool IsOutdated(const ProbeTick& tick);
  void Grant(const ProbeTick& tick);
  void Pause();

  Phase phase_ = Phase::kWatching;
  bool is_suspect_ = false;
  Baseline before_;
  Span latest_;  // all of a probe, and then the last seconds
  Span few_;     // while requests come, but far fewer are inside than usual
  KindRoom room_;
  double held_ = 0;  // for how long it has been held back
  double silence_ = 0;
  double places_ = 0;
  double delays_for_ = 0;
  double pause_ = 0, pause_left_ = 0;
};

}  // namespace hs
