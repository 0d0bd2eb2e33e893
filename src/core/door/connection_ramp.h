// Decides how many requests of a busy service a door may have under way to one other box.
//
// Each further request needs a connection, and so a handshake that costs as much as 20 to 100 requests. After a stall of
// 0.3 s, a busy door would begin hundreds at once, and finish none in time. With a limit, the requests wait for a
// connection that becomes free. The limit follows the use of finished connections upward, so requests that last are only delayed.
//
// Invariant: the limit is always above the number of requests under way.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/time.h"

namespace hs {

// Below this many requests a second, a door has the CPU for a handshake with each, and has no limit.
inline constexpr std::uint32_t kRampFromRate = 100;

class ConnectionRamp {
 public:
  // Returns the limit. Call it every 100 ms. While requests wait, it rises from 2 to 1,000 in 1.6 s, plus the handshakes' time.
  // `unfinished`: all connections that were ever begun and have not finished their handshake, also those that failed.
  std::uint32_t Step(Time now, std::uint32_t under_way, std::uint32_t unfinished = 0) {
    if (now >= period_ends_) {
      peak_before_ = std::exchange(peak_, 0);
      period_ends_ = now + kPeriod;
    }
    unfinished_least_ = std::min(unfinished_least_, unfinished);
    if (now >= failed_known_until_) {
      if (failed_known_until_ != Time{}) failed_ = unfinished_least_;
      unfinished_least_ = unfinished;
      failed_known_until_ = now + kHandshakeMax;
    }
    failed_ = std::clamp(failed_, unfinished - std::min(unfinished, under_way), unfinished);
    peak_ = std::max(peak_, under_way - (unfinished - failed_));
    const std::uint32_t peak = std::max(peak_, peak_before_);
    return std::max(under_way + 1, peak + std::max(kSpareMin, peak / 2));
  }

 private:
  // Each spare place is a handshake in the next stall, and a few of those make the stall longer.
  static constexpr std::uint32_t kSpareMin = 2;
  static constexpr Duration kPeriod = 10s;       // HAProxy closes half of the unused connections in 30 s.
  static constexpr Duration kHandshakeMax = 2s;  // One that takes longer counts as failed.

  std::uint32_t failed_ = 0, unfinished_least_ = 0;
  Time failed_known_until_{};
  std::uint32_t peak_ = 0, peak_before_ = 0;
  Time period_ends_{};
};

}  // namespace hs
