#include "core/worker/shutdown.h"

#include <algorithm>
#include <utility>

#include "core/placement/fleet.h"

namespace hs {
namespace {

// A shortage may be over in a moment, when a suspected box refutes.
constexpr Duration kRoomPatience = 5s;
// The last report reaches all doors and the controller in this time.
constexpr Duration kLastReportTime = 500ms;

bool HasOtherPlace(const Sight& sight, const std::set<NodeId>& closed, const DesiredService& service) {
  if (service.spec.global || service.group.box) return false;
  return std::ranges::any_of(sight.members, [&](const auto& entry) {
    const auto& [id, member] = entry;
    return id != sight.self && IsPresent(member.state) && !closed.contains(id) &&
           Fleet::Matches(member, service.spec);
  });
}

}  // namespace

bool Shutdown::Ask(Time deadline, Time end_not_before) {
  end_not_before_ = std::min(end_not_before_, end_not_before);
  if (stage_ > Stage::kMoving) return false;
  move_until_ = std::min(move_until_, deadline);
  return std::exchange(stage_, Stage::kMoving) == Stage::kRunning;
}

Shutdown::Next Shutdown::Step(const Input& input) {
  if (stage_ == Stage::kMoving) return StepMoving(input);
  return stage_ == Stage::kStopping ? StepStopping(input) : Next::kNothing;
}

Time Shutdown::NextDeadline() const { return std::min(move_until_, due_at_); }

Shutdown::Next Shutdown::StepMoving(const Input& input) {
  const auto lacks_room = [&](const std::string& service) {
    return std::ranges::any_of(input.shortages, [&](const Shortage& shortage) {
      return shortage.service == service && shortage.of != ShortOf::kVersion;
    });
  };
  due_at_ =
      std::ranges::all_of(input.moving, lacks_room) ? std::min(due_at_, input.now + kRoomPatience) : kNever;
  if (!input.moving.empty() && input.now < NextDeadline()) return Next::kNothing;
  stage_ = Stage::kStopping;
  move_until_ = kNever;
  due_at_ = input.has_processes ? kNever : std::max(end_not_before_, input.now + kLastReportTime);
  return Next::kStopWork;
}

Shutdown::Next Shutdown::StepStopping(const Input& input) {
  due_at_ = input.has_processes ? kNever
                                : std::min(due_at_, std::max(end_not_before_, input.now + kLastReportTime));
  if (input.now < due_at_) return Next::kNothing;
  stage_ = Stage::kEnded;
  due_at_ = kNever;
  return Next::kEnd;
}

std::set<std::string> ServicesToMove(const Sight& sight, const Supervisor& here, const PlanSlice* slice) {
  std::set<ReplicaId> ordered;
  if (slice != nullptr) {
    for (const Assignment& assignment : slice->assignments) {
      if (assignment.stop_survivor) ordered.insert(assignment.replica);
    }
  }
  std::set<std::string> staying;
  for (const ReplicaStatus& status : here.statuses()) {
    if (IsRoutable(status) && !ordered.contains(status.id)) staying.insert(status.service);
  }
  const std::set<NodeId> closed = sight.NotForWork();
  std::set<std::string> moving;
  for (const DesiredService& service : sight.wanted.services()) {
    if (staying.contains(service.spec.name) && HasOtherPlace(sight, closed, service))
      moving.insert(service.spec.name);
  }
  return moving;
}

StopOrder StopOrderOf(const std::vector<DesiredService>& wanted, const Supervisor& here) {
  StopOrder order;
  for (const DesiredService& service : wanted) order.Add(service.spec);
  for (const ReplicaStatus& status : here.statuses()) order.Add(*here.SpecOf(status.id));
  return order;
}

}  // namespace hs
