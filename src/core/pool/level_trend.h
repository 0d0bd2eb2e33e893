// Forecasts how many replicas a service will need by the time that a machine ordered now has joined.
//
// The lead time is the time from ordering a machine until it has joined. Growth is extrapolated only if the
// replica count rose in each of the last two lead times, and the slower of the two rates is used. So a
// one-time jump in the count orders no extra boxes.
//
// A rise does not count while the autoscaler has not seen that it helps (core/control/levels.h).
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "base/reason.h"
#include "base/time.h"

namespace hs {

class LevelTrend {
 public:
  // `reason` is that of the ServiceLevel.
  void Note(Time now, std::uint32_t level, ReasonCode reason = ReasonCode::kNone);
  // Forecasts the replica count at `now + lead`, never below the latest one that counts. At least one count must have
  // been recorded.
  std::uint32_t Ahead(Time now, Duration lead) const;

 private:
  std::uint32_t HighestBetween(Time from, Time to) const;

  std::deque<std::pair<Time, std::uint32_t>> changes_;
  std::uint32_t latest_ = 0;  // whether or not it counts
  ReasonCode reason_ = ReasonCode::kNone;
};

}  // namespace hs
