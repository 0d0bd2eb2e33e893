#include "core/network/absent_boxes.h"

#include <algorithm>

#include "core/model/sleep.h"

namespace hs {
namespace {

bool AreCallsAwaited(const DesiredService& service) {
  const ServiceSpec& spec = service.spec;
  const bool keeps_address = !spec.ipv4_address.empty() || !spec.set.name.empty();
  return service.fixed && service.replicas == 1 && !spec.global && !spec.http && spec.ports.empty() &&
         !keeps_address && spec.singleton == Singleton::kNone &&
         std::ranges::count(spec.mounts, MountKind::kVolume, &Mount::kind) == 0;
}

}  // namespace

std::set<NodeId> FindAbsentBoxes(Time now, const MemberTable& members, const std::set<NodeId>& before) {
  std::set<NodeId> absent;
  std::size_t answering = 0, suspected = 0;
  for (const auto& [id, member] : members) {
    answering += member.state == MemberState::kAlive || member.state == MemberState::kAgentDown;
    suspected += member.state == MemberState::kSuspect;
    if (member.state == MemberState::kUnreachable && now - member.state_since < kCallsOutlastBox)
      absent.insert(id);
  }
  // The boxes come back one by one, so the last ones are still awaited.
  if (answering > suspected + absent.size())
    std::erase_if(absent, [&](NodeId id) { return !before.contains(id); });
  return absent;
}

DoorTable AwaitAbsentBoxes(DoorTable table, const std::vector<DesiredService>& services,
                           const std::set<NodeId>& absent) {
  if (absent.empty()) return table;
  for (DoorService& service : table.services) {
    const DesiredService* const desired = FindDesired(services, service.name);
    if (desired == nullptr || !AreCallsAwaited(*desired)) continue;
    for (DoorServer& server : service.servers) {
      if (server.tls && server.state == ServerState::kDown && server.weight > 0 &&
          absent.contains(NodeId::FromHex(server.name).value_or(NodeId{})))
        server.state = ServerState::kDrain;
    }
  }
  return table;
}

}  // namespace hs
