// What this node is told to run: the newest slice of the plan of the controller that it follows.
//
// Invariants:
//  1. Orders of one controller's reign only grow in number; those of two that reigned at once cannot be compared, and
//     the one that this node elects now counts.
//  2. From a controller that it has not followed before, a node takes parts of hard maximums only as far as it
//     holds them (TakeAllotments).
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/model/messages.h"
#include "core/observation/board.h"
#include "core/worker/supervisor.h"

namespace hs {

class Orders {
 public:
  explicit Orders(NodeId self) : self_(self) {}

  // A slice as the board has it, by the controller of `term` that this node elects; null: none. Nothing when it
  // is not for this node, or old. `specs`: of all that live revisions describe; `anew`: they changed.
  struct Taken {
    SliceReceived order;
    std::shared_ptr<const RecordBody> before;  // the slice whose orders stand until these are handed over
  };
  std::optional<Taken> Take(const std::shared_ptr<const RecordBody>& found, Term term,
                            const std::map<SpecHash, ServiceSpec>& specs, bool anew);

  const std::shared_ptr<const RecordBody>& slice() const { return slice_; }  // in force; null: none yet
  const PlanStamp& stamp() const { return stamp_; }
  const std::vector<Allotment>& allotments() const { return allotments_; }  // held by this node

 private:
  const NodeId self_;
  std::shared_ptr<const RecordBody> slice_;
  PlanStamp stamp_;
  std::vector<Allotment> allotments_;
};

// The survivors that these slices name for other replicas. Null ones are passed over.
std::set<ReplicaId> SurvivorsNamed(const std::vector<const RecordBody*>& slices);
// Which of them are seen healthy: on present members of this region, or by the word of another region.
SurvivorHealth HealthySurvivors(const std::set<ReplicaId>& named, const Board& board,
                                const MemberTable& members,
                                const std::vector<const RegionReport*>& summaries);

}  // namespace hs
