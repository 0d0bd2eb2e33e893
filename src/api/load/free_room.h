// The room that boxes have beside what their replicas reserve, to try where a service could start. Pure.
#pragma once

#include <map>

#include "api/find.h"
#include "core/control/sizes.h"

namespace hs {

// Of the boxes that take work. `view` must outlive it. A copy is independent.
class FreeRoom {
 public:
  explicit FreeRoom(const NodeView& view);

  // Reserves room for one replica on this box. False: it lacks the room, or the service may not run there. The constraint that binds
  // a service to the box of its volume does not count.
  bool TakeOn(NodeId box, const DesiredService& service);
  // The same on any box but `lost` and those in quarantine.
  bool TakeElsewhere(NodeId lost, const DesiredService& service);

 private:
  struct Box {
    const Member* member = nullptr;
    BoxRoom room;
    bool quarantined = false;
  };
  std::map<NodeId, Box> boxes_;
};

// It has its room, whether it is healthy or not.
inline bool OccupiesRoom(const ReplicaRow& row) {
  return !row.unreachable && row.status->state < ReplicaState::kDraining;
}

}  // namespace hs
