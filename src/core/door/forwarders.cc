#include "core/door/forwarders.h"

#include <algorithm>

namespace hs {
namespace {

bool CanForward(const Member& member) {
  return (IsPresent(member.state) || member.state == MemberState::kAgentDown) &&
         member.meta->inbound_http != 0;
}

}  // namespace

std::vector<DoorServer> ChooseForwarders(const MemberTable& members, NodeId self) {
  std::vector<DoorServer> chosen;
  for (const bool after_self : {true, false}) {
    for (const auto& [id, member] : members) {
      if (chosen.size() == kForwardersMax) break;
      if (id == self || (self < id) != after_self || !CanForward(member)) continue;
      chosen.push_back({.name = id.Hex(),
                        .address = {member.meta->address.ip, member.meta->inbound_http},
                        .tls = true,
                        .tcp_port = member.meta->inbound_tcp});
    }
  }
  std::ranges::sort(chosen, {}, &DoorServer::name);
  return chosen;
}

bool ConcernsForwarders(const std::vector<DoorServer>& chosen, NodeId member) {
  return chosen.size() < kForwardersMax ||
         std::ranges::find(chosen, member.Hex(), &DoorServer::name) != chosen.end();
}

}  // namespace hs
