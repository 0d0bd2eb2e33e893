// What would run where if other things were asked for: `plan` shows it before a deploy.
//
// Like playing a position on in one's head. The controller's own rules (reconcile.h) make each move, and boxes that do at
// once what they are told make the answer. Every new replica gets healthy, and no box comes or goes meanwhile.
//
// It keeps what it has come to, so that a second question goes on from the answer to the first. Pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/placement/reconcile.h"

namespace hs {

class Foresight {
 public:
  struct Place {
    std::string service;
    SpecHash spec;
    NodeId node;
    std::string cause;  // of its start; empty: it ran already
    friend bool operator==(const Place&, const Place&) = default;
  };
  struct Outcome {
    std::map<ReplicaId, Place> places;         // of all that run in the end
    std::map<ReplicaId, std::string> stopped;  // why; of those that ran at the beginning
    std::vector<Shortage> shortages;
    bool settled = false;  // false: it was still changing when patience ended
  };

  // As it is now. `drained`: boxes that get no work.
  Foresight(Time now, const Tunables& tunables, const MemberTable& members, const std::set<NodeId>& drained,
            std::map<NodeId, NodeReport> reports, std::map<NodeId, PlanSlice> slices);
  Foresight(const Foresight&) = delete;
  Foresight& operator=(const Foresight&) = delete;

  // `services`: with the levels that are wanted. `specs`: of all versions that run or are asked for.
  Outcome Ask(std::vector<DesiredService> services, const std::map<SpecHash, ServiceSpec>& specs,
              const std::vector<PathRecord>& paths = {});

 private:
  bool Carry(const PlanDraft& draft);
  bool CarryOut(NodeReport& report, const std::vector<Assignment>& assignments);
  bool IsHealthy(ReplicaId id) const;

  Time now_;
  Tunables tunables_;
  const MemberTable& members_;
  const std::set<NodeId>& drained_;
  std::map<NodeId, NodeReport> reports_;
  std::map<NodeId, PlanSlice> slices_;
  std::map<ReplicaId, std::string> started_, stopped_;  // why
  HealthWatch health_;
  MoveTracker moves_;
  FaultTracker faults_;
  Prng prng_{1};
};

}  // namespace hs
