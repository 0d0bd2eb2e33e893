#include "core/data/world.h"

#include <algorithm>

#include "core/data/coverage.h"

namespace hs {

bool HasPlace(MemberState state, Duration since, bool drained, bool replaced) {
  if (drained || state == MemberState::kLeft) return false;
  return IsPresent(state) || (since < kCopyPatience && !replaced);
}

bool IsReplaced(const MemberTable& members, const Member& silent) {
  if (IsPresent(silent.state) || silent.meta->dials_out) return false;  // private networks share addresses
  return IsAddressTaken(members, silent.meta->address);
}

bool IsAddressTaken(const MemberTable& members, const Endpoint& address) {
  return std::ranges::any_of(members, [&](const auto& entry) {
    const Member& other = entry.second;
    return IsPresent(other.state) && !other.meta->dials_out && other.meta->address == address;
  });
}

bool NeedsDataProgram(const DataWorld& world) {
  const WorldBox* self = FindBox(world, world.self);
  return NeedsDataProgram(world.s3, world.backing, self != nullptr && self->drained);
}

std::size_t CountSilent(const DataWorld& world) { return AwaitedBoxes(world, {}).size(); }

const WorldBox* FindBox(const DataWorld& world, NodeId id) {
  const auto found = std::ranges::lower_bound(world.boxes, id, {}, &WorldBox::id);
  return found == world.boxes.end() || found->id != id ? nullptr : &*found;
}

std::vector<DataBox> PlacedBoxes(const DataWorld& world) {
  std::vector<DataBox> boxes;
  for (const WorldBox& box : world.boxes) {
    if (box.placed) boxes.push_back({box.id, box.zone});
  }
  return boxes;
}

std::vector<NodeId> PresentBoxes(const DataWorld& world) {
  std::vector<NodeId> boxes;
  for (const WorldBox& box : world.boxes) {
    if (box.present) boxes.push_back(box.id);
  }
  return boxes;
}

}  // namespace hs
