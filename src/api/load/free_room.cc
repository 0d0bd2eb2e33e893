#include "api/load/free_room.h"

#include <algorithm>
#include <set>

#include "core/control/asking.h"
#include "core/placement/fleet.h"

namespace hs {
namespace {

void TakeReserve(BoxRoom& room, const Resources& reserve) {
  room.cpu_millicores -= std::min<std::uint64_t>(room.cpu_millicores, reserve.cpu_millicores);
  room.memory_bytes -= std::min(room.memory_bytes, reserve.memory_bytes);
}

}  // namespace

FreeRoom::FreeRoom(const NodeView& view) {
  MemberTable members;
  std::set<NodeId> drained;
  // A quarantine does not keep a service from the box that has its mirror.
  for (Member member : view.members) {
    member.quarantined_until = {};
    members.emplace(member.id, member);
  }
  for (const Document& document : view.documents) {
    if (const auto* drain = std::get_if<DrainOrder>(&document.body)) drained.insert(drain->node);
  }
  for (const NamedBox& box : BoxesOf(view.now, members, drained)) {
    const Member* member = FindMember(view, box.id);
    if (member->meta->roles.worker) boxes_[box.id] = {member, box.room, member->quarantined_until > view.now};
  }
  for (const ReplicaRow& row : ReplicasOf(view)) {
    const DesiredService* service = FindService(view, row.status->service);
    const auto box = boxes_.find(row.node);
    if (service != nullptr && box != boxes_.end() && OccupiesRoom(row))
      TakeReserve(box->second.room, service->spec.reserve);
  }
}

bool FreeRoom::TakeOn(NodeId box, const DesiredService& service) {
  const auto found = boxes_.find(box);
  if (found == boxes_.end()) return false;
  BoxRoom& room = found->second.room;
  const Resources& reserve = service.spec.reserve;
  if (room.cpu_millicores < reserve.cpu_millicores || room.memory_bytes < reserve.memory_bytes) return false;
  ServiceSpec wish;
  wish.container = service.spec.container;
  wish.constraints = service.spec.constraints;
  if (service.group.box && !wish.constraints.empty()) wish.constraints.pop_back();
  if (!Fleet::Matches(*found->second.member, wish)) return false;
  TakeReserve(room, reserve);
  return true;
}

bool FreeRoom::TakeElsewhere(NodeId lost, const DesiredService& service) {
  return std::ranges::any_of(boxes_, [&](const auto& box) {
    return box.first != lost && !box.second.quarantined && TakeOn(box.first, service);
  });
}

}  // namespace hs
