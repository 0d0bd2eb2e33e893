// Decides how many requests of a busy service a door may have under way to one other box.
//
// Each further request needs a connection, and so a handshake that costs as much as 20 to 100 requests. After a stall of
// 0.3 s, a busy door would begin hundreds at once, and finish none in time. With a limit, the requests wait for a
// connection that becomes free. The limit follows the use upward, so requests that last are only delayed.
//
// Invariant: the limit is always above the number of requests under way.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace hs {

// Below this many requests a second, a door has the CPU for a handshake with each, and has no limit.
inline constexpr std::uint32_t kRampFromRate = 200;

class ConnectionRamp {
 public:
  // Returns the limit. While requests wait, call it every 100 ms: it then rises from 8 to 1,000 in 1.2 s.
  std::uint32_t Step(Time now, std::uint32_t under_way) {
    if (under_way >= peak_ || now >= peak_ends_) {
      peak_ = under_way;
      peak_ends_ = now + kPeakLasts;
    }
    return peak_ + std::max(kSpareMin, peak_ / 2);
  }

 private:
  static constexpr std::uint32_t kSpareMin = 8;
  static constexpr Duration kPeakLasts = 15s;  // HAProxy closes half of the unused connections in 30 s.

  std::uint32_t peak_ = 0;
  Time peak_ends_{};
};

}  // namespace hs
