// What the network of containers needs of the agent: the members and the ways to them, and restarts that end a clash.
#include <algorithm>

#include "core/network/names.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"

namespace hs {

// With each table, and each second.
void Agent::TellWays() {
  if (!HasNames(door_table_)) return;
  constexpr Duration kLostAfter = 20s;  // connections outlast a shorter cut
  const Time now = ReadClocks().mono;
  const Member* const self = node_->Members().Find(identity_.node);
  std::vector<CarrierBox> boxes;
  for (const auto& [id, member] : node_->Members()) {
    if (member.state == MemberState::kLeft) continue;
    const MemberMeta& meta = *member.meta;
    CarrierBox box{
        .id = id,
        .address = {meta.address.ip, meta.inbound_names},
        .old = FormatOfVersion(meta.version) <= kFormatSecond,
        .dials_out = meta.dials_out,
        // A box behind NAT pings its relays, so that they know where it is.
        .watched = self != nullptr && std::ranges::binary_search(self->meta->relays, id),
        .name = BoxName(member),
        .lost = member.state == MemberState::kUnreachable && now - member.state_since >= kLostAfter};
    const auto detour = std::ranges::lower_bound(detours_, box.id, {}, &Detour::peer);
    if (detour != detours_.end() && detour->peer == id) {
      for (const auto& relay : detour->relays) box.detour.push_back(relay.first);
    }
    boxes.push_back(std::move(box));
  }
  names_->See(std::move(boxes), node_->DatagramsRelayed());
}

// A program has told its address to others, so only a new start gives it another one. One that would stay ended runs on.
void Agent::Renumber(ReplicaId id) {
  const std::vector<RunningReplica> running = processes_->Running();
  const auto replica = std::ranges::find(running, id, &RunningReplica::id);
  if (replica == running.end()) return;
  const auto& services = node_->Services();
  const auto service =
      std::ranges::find(services, replica->service,
                        [](const DesiredService& one) -> const std::string& { return one.spec.name; });
  if (service == services.end() || service->spec.restart.when == RestartWhen::kNo ||
      service->spec.restart.max_attempts != 0)
    return;
  Log("{} is restarted: a replica on another box has the same address", ReplicaName(replica->service, id));
  processes_->Kill({id});
}

}  // namespace hs
