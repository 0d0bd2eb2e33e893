// The replicas that a service will want when a box that is ordered now has joined.
//
// A rise is carried on only if it went on through both of the last two lead times, and at the lesser of their paces. So a single
// step orders nothing beyond itself.
#pragma once

#include <cstdint>
#include <deque>
#include <utility>

#include "base/time.h"

namespace hs {

class LevelTrend {
 public:
  void Note(Time now, std::uint32_t level);
  // After a Note. At least the last level.
  std::uint32_t Ahead(Time now, Duration lead) const;

 private:
  std::uint32_t HighestBetween(Time from, Time to) const;

  std::deque<std::pair<Time, std::uint32_t>> changes_;
};

}  // namespace hs
