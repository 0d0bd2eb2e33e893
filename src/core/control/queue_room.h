// How many requests may wait for a service's replicas on one node.
//
// Intuition: the rope in front of a bank. A queue that empties again and again is a good queue: it takes up
// bursts and may be long, since nobody stands in it for long (and nobody longer than kQueueDeadline). One
// that never empties only makes everybody late: then as many may stand behind the rope as will be served
// soon, and the others are told at once. (Controlled delay: Nichols and Jacobson 2012; two patiences for one
// queue, and the newest first: Maurer, Fail at Scale, 2015.)
//
//   room = throughput x the longer of 50 ms and half the time inside     while the queue stands
//        = at least kRoomAtFirst                                         else
//
// - It stands once it was never seen empty for 200 ms, until it was always seen empty for 200 ms.
// - While a replica's limit may still rise, nobody is too many. A service that answers nothing keeps kRoomAtFirst for 10 s: its
//   first answers may not be due yet.
// - Never below kRoomMin: a service that answers nothing for a while must find somebody waiting when it wakes.
// - HAProxy serves the newest first. Requests that came before the room shrank wait until the deadline, behind all others.
//   They take none of the room: HAProxy counts those that came later (runtime/door/admission.h).
#pragma once

#include <cstdint>

#include "base/time.h"

namespace hs {

inline constexpr std::uint32_t kRoomAtFirst = 1000;
inline constexpr std::uint32_t kRoomMin = 2;
inline constexpr std::uint32_t kRoomMax = 2000;
inline constexpr Duration kQueueDeadline = 2s;

// Sums over a service's replicas on this node, since the last look.
struct QueueTick {
  double completed = 0;
  double inside = 0;  // now
  double queued = 0;  // now
  bool open = false;  // a replica's limit may still rise (ConcurrencyLimit::open)
};

class QueueRoom {
 public:
  // The room from now on. The first call only remembers.
  std::uint32_t Step(Time now, const QueueTick& tick);
  std::uint32_t room() const { return room_; }

 private:
  bool seen_ = false;
  bool stands_ = false;
  Time last_{};
  Time other_since_{};  // since when the queue is other than `stands_` says; last_ when it is not
  Time answered_at_{};  // the last answer; or nothing was asked of it
  double seconds_ = 0, done_ = 0, inside_ = 0;  // fading sums: time, completions, requests inside x time
  bool short_ = false;                          // the room is
  std::uint32_t room_ = kRoomAtFirst;
};

}  // namespace hs
