// Tracks the share that the region leader assigned to this region: how many of each service's replicas it
// runs, and how much of each replica limit and quota it may use.
//
// Every node of a large cluster tracks the share, since any node may become the controller.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/control/allotments.h"
#include "core/worker/sight.h"

namespace hs {

// The prefix of the entries in a region's share that count replicas, as in "replicas.web".
inline constexpr std::string_view kReplicasOf = "replicas.";

class ShareOfRegion {
 public:
  // Reads the region leader's latest report. Returns true if this region's share changed.
  bool Read(const Sight& sight);
  // Sets the share directly. The region leader uses this for its own region. `held` is what the region's
  // reachable nodes hold of each replica limit and quota. The region may distribute more than that only if
  // `stamp` directly follows the last one.
  void Take(const RegionShare& share, PlanStamp stamp, const std::vector<Allotment>& held);
  // Call this when this node becomes the controller. The next Read then treats the region leader as new. A
  // new leader cannot raise this region's share of a replica limit or quota above the total that the region's
  // nodes already hold.
  void ReadAnew() { follows_ = {}; }

  bool Knows(RegionId region) const { return share_ && share_->region == region; }
  // Returns the stamp of the region leader's plan that assigned this region its part of each replica limit
  // and quota.
  const PlanStamp& follows() const { return follows_; }
  const std::vector<Allotment>& maximums() const { return maximums_; }

  // Returns the services, each with the replica count that the region leader assigned to this region. A
  // service without an assignment keeps its current count, given in `staying`. That happens after a region
  // splits, for a new service, and before the leader's first report.
  std::vector<DesiredService> Services(const Sight& sight,
                                       const std::map<std::string, std::uint32_t>& staying) const;
  // Returns how much of each replica limit and quota this region may distribute among its nodes. That is the
  // part that the region leader assigned or, until that is known, the sum that the nodes already have.
  AllotmentTotals Totals(const Sight& sight, const AllotmentTotals& totals) const;

 private:
  std::optional<RegionShare> share_;
  // The part of each replica limit and quota that this region may distribute among its nodes.
  std::vector<Allotment> maximums_;
  PlanStamp follows_;
};

}  // namespace hs
