// What this region may have of each service and of each hard maximum, by the word of the region leader.
//
// Every node of a large cluster follows it, since any may control next.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/control/allotments.h"
#include "core/worker/sight.h"

namespace hs {

// "replicas.web": of parts of a region's share, those that count replicas.
inline constexpr std::string_view kReplicasOf = "replicas.";

class ShareOfRegion {
 public:
  // Reads the region leader's last word. True when this region's share is another now.
  bool Read(const Sight& sight);
  // Of the region leader itself, which gives its own region a share as well.
  void Take(const RegionShare& share, PlanStamp stamp);
  // What may be dealt out follows from what is held now.
  void ReadAnew() { follows_ = {}; }

  bool Knows(RegionId region) const { return share_ && share_->region == region; }
  const PlanStamp& follows() const { return follows_; }  // where the maximums are from

  // How many of each service this region is to run. What the share says nothing of stays as it is: a split, a new
  // service, a region leader that has not spoken yet.
  std::vector<DesiredService> Services(const Sight& sight,
                                       const std::map<std::string, std::uint32_t>& staying) const;
  // What may be dealt out in this region of each maximum: its own part, or what its nodes brought along.
  AllotmentTotals Totals(const Sight& sight, const AllotmentTotals& totals) const;

 private:
  std::optional<RegionShare> share_;
  std::vector<Allotment> maximums_;  // of it, as they may be dealt out here
  PlanStamp follows_;
};

}  // namespace hs
