// Finding a box's status of a mirror, and its other side.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "core/model/mirror.h"

namespace hs {

// Null: there is none.
inline const MirrorStatus* FindMirrorStatus(const std::vector<MirrorStatus>& statuses,
                                            const std::string& id) {
  const auto found = std::ranges::find(statuses, id, &MirrorStatus::id);
  return found == statuses.end() ? nullptr : &*found;
}

// The box of the order that is not `box`; zero: there is none.
inline NodeId OtherBoxOf(const MirrorOrder& order, NodeId box) {
  const auto other = std::ranges::find_if(order.boxes, [box](NodeId each) { return each != box; });
  return other == order.boxes.end() ? NodeId{} : *other;
}

}  // namespace hs
