// Turns HAProxy's counters of one replica into samples of its answers. It reads only what the limiter asks for anyway. Pure.
//
// Counters of a server hold only what was sent to it, so refusals of the door and the queue are not among them.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "base/time.h"
#include "core/model/answers.h"
#include "runtime/door/answers.h"

namespace hs {

// Of one server, since HAProxy's worker has it.
struct FailureCount {
  std::uint64_t statuses = 0;       // 5xx
  std::uint64_t broken = 0;         // connections that failed at a request's last attempt
  std::uint64_t retried = 0;        // at an earlier one
  std::uint64_t client_errors = 0;  // 4xx
  std::uint64_t refused = 0;        // those of `broken` that were never established
};

class AnswerSampler {
 public:
  // `tick` and `answered`: since the last look. `fresh`: the counters have nothing to do with those of the last look.
  void Look(Time now, const ReplicaLook& tick, std::uint32_t answered, const FailureCount& failures,
            bool fresh);
  // Call it after Look, with this replica's share of its service's counts.
  void SetOpenKinds(double lasting, double overdue);
  // Without replica, service and version. None: it had no request since the last one.
  std::optional<ReplicaSample> Take();

 private:
  // Updates `waiting_since_`, and returns how many of the clients that gave up had waited long.
  std::uint32_t CountLongWaits(Time now, const ReplicaLook& tick);

  std::deque<Time> waiting_since_;  // an estimate for each request without headers; oldest first
  double lasting_ = 0;              // the streams and open-ended bodies at the last look
  FailureCount failures_;
  ReplicaSample sample_;
  // The table had counted these at the last look, and the server's counters not yet.
  std::uint32_t unavailable_early_ = 0, unauthorized_early_ = 0, repeated_early_ = 0;
  bool told_waiting_ = false;
  Time silent_since_ = kNever;  // requests have waited in it since then, and none was answered
};

}  // namespace hs
