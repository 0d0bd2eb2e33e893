// What of the news about others a door has to look at. Most of it concerns no door: a plan was taken over, a replica
// is being prepared, a box without replicas was suspected.
#pragma once

#include <cstdint>

#include "base/flat_map.h"
#include "core/model/member.h"
#include "core/model/messages.h"

namespace hs {

// Remembers what doors saw in each report and in each region's summary.
class ServingTracker {
 public:
  // `record`: a node's report or a region's. Whether a door sees something else in it than before.
  bool Note(const Record& record);
  void Forget(NodeId node) {
    reports_.erase(node);
    regions_.erase(node);
  }
  // Reports may be dropped now, and come again.
  void ForgetReports() { reports_.clear(); }

 private:
  FlatMap<NodeId, std::uint64_t> reports_;
  FlatMap<NodeId, std::uint64_t> regions_;
};

// Whether a change of a box with replicas is one to a door: where it is, and whether it can be reached. `regional`: its
// region speaks for it, so what it claims counts too.
bool ConcernsDoor(const Member& before, const Member& after, bool regional);

}  // namespace hs
