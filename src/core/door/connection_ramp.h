// Decides how many requests of a service a door may have under way to one other box.
//
// Each further request needs a connection, and so a handshake that costs as much as 20 to 100 requests. HAProxy advances
// all handshakes in turn. After a stall of 0.3 s, a busy door would begin hundreds at once, and finish none in time.
// With a limit, the requests wait for a connection that becomes free. The limit follows the use of finished connections
// upward, so requests that last are only delayed.
//
// Invariant: the limit is always above the number of requests under way.
#pragma once

#include <cstdint>

#include "base/time.h"

namespace hs {

// So many handshakes at once still finish in time. This is the limit while no ramp runs.
inline constexpr std::uint32_t kRampAtRest = 192;
// From this many requests a second on, a service is *busy*: the door lacks the CPU for a handshake with each.
inline constexpr std::uint32_t kRampFromRate = 100;

struct RampSample {
  std::int64_t under_way = 0;
  std::int64_t queued = 0;
  std::int64_t begun = 0;  // handshakes since the start of HAProxy's worker
  std::int64_t ended = 0;  // those that have finished, or may have failed
  bool is_busy = true;
};

class ConnectionRamp {
 public:
  // Returns the limit. Call it every 100 ms while the service is busy or requests wait.
  std::uint32_t Step(Time now, const RampSample& sample);

 private:
  struct Period {
    std::int64_t peak = 0;  // of the requests on finished connections
    std::int64_t begun = 0;
  };

  RampSample last_;
  std::int64_t handshakes_ = 0;  // under way
  Period period_, period_before_;
  Time period_ends_{};
};

}  // namespace hs
