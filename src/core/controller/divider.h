// The region leader of a large cluster says how many of each service, and how much of each hard maximum, every region has.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/control/allotments.h"
#include "core/regions/division.h"
#include "core/worker/sight.h"

namespace hs {

class Divider {
 public:
  struct Outcome {
    std::vector<std::string> pending;  // what is on its way, in words
    Time look_again_at = kNever;
    const RegionShare* own = nullptr;  // of this node's region; null: nothing could be divided yet
  };
  // Before each plan of the region leader for its own region. `sequence`: of the last division in this term; every change gets a
  // greater one, also of a region leader that was another's for a while.
  Outcome Step(const Sight& sight, std::uint64_t& sequence);

  const std::vector<RegionShare>& shares() const { return shares_; }  // sorted by region

 private:
  using Words = std::map<RegionId, const RegionReport*>;
  void DealMaximums(const Sight& sight, const Words& words, std::uint64_t sequence,
                    std::vector<RegionShare>& shares);

  Division division_;
  Allotments dealer_;  // to regions, as a controller deals to nodes
  std::vector<RegionShare> shares_;
};

}  // namespace hs
