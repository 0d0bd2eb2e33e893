// Computes the maximum length (the "room") of a service's request queue on one node.
//
// A queue that empties often absorbs bursts, and may be long; no request waits beyond kQueueDeadline. A
// standing queue only adds latency, so it is cut to what can be served soon, and other requests are rejected
// at once. (Controlled delay: Nichols and Jacobson 2012. Two timeouts for one queue, and the newest first:
// Maurer, Fail at Scale, 2015.)
//
// For a standing queue, the room is the number of requests served in 50 ms, or in half of a request's time in
// the replica if that is longer. For any other queue, the room is at least kRoomAtFirst.
//
// - The queue counts as standing after 200 ms without being empty, until it has been empty for 200 ms.
//   A short queue must be empty for two normal times, up to 1 s.
// - A standing queue is cut only when it holds 0.8 to 2 s of work or its clients seem to leave, and the limit is not about to rise.
//   A service that answers nothing keeps kRoomAtFirst for 10 s: its first answers may not be due yet.
//   Behind a port, a processor in use shortens that to the deadline: without refusals, the port would let more requests pass.
// - The room is never below kRoomMin, so that a stalled service finds requests waiting when it recovers.
// - While the room is short, HAProxy serves the newest first. Requests that came before the room shrank wait until the deadline, behind all others.
//   They take none of the room: HAProxy counts those that came later (runtime/door/admission.h).
#pragma once

#include <cstdint>

#include "base/time.h"

namespace hs {

inline constexpr std::uint32_t kRoomAtFirst = 1000;
inline constexpr std::uint32_t kRoomMin = 2;
inline constexpr std::uint32_t kRoomMax = 2000;
inline constexpr Duration kQueueDeadline = 3s;

// What this box's own door has seen of a service's clients, in the last second.
struct DoorClients {
  double arrivals = 0;
  double departures = 0;  // before their answer
};

// Sums over a service's replicas on this node, since the last sample.
struct QueueTick {
  double completed = 0;
  double inside = 0;  // requests in flight now
  double queued = 0;  // requests in the queue now
  // The concurrency limit may still rise (ConcurrencyLimit::open).
  bool open = false;
  // The replicas' processor is in use, and a published port has let requests pass.
  bool works_for_port = false;
  double usual = 0;  // as LimitTick::usual
  DoorClients door{};
};

class QueueRoom {
 public:
  // Returns the new maximum queue length. The first call only records a baseline.
  std::uint32_t Step(Time now, const QueueTick& tick);
  std::uint32_t room() const { return room_; }

 private:
  bool seen_ = false;
  bool stands_ = false;
  Time last_{};
  // `stands_` becomes true once the queue has been non-empty for 200 ms, and false once it has been empty for
  // 200 ms. This is the time from which those 200 ms are measured.
  Time other_since_{};
  Time answered_at_{};  // when the service last responded or was idle
  // Exponentially decaying sums of elapsed time, of completions, and of request-seconds in flight.
  double seconds_ = 0, done_ = 0, inside_ = 0;
  double stood_answers_ = 0;  // since the queue stands
  bool short_ = false;        // The maximum queue length is reduced, because the queue has not been emptying.
  std::uint32_t room_ = kRoomAtFirst;
};

}  // namespace hs
