#include "core/network/call_paths.h"

#include <algorithm>
#include <utility>

#include "core/network/absent_boxes.h"
#include "core/network/kept_addresses.h"

namespace hs {
namespace {

// The carrier reports silence after 10 s.
constexpr Duration kCallsOutlastSilence = kCallsOutlastBox - 10s;
// A replica that its box no longer reports may still be stopping. Its exit normally closes its connections.
constexpr Duration kCallsOutlastAbsence = 2min;

// Returns null unless exactly one replica runs or starts, and that replica gets the service's calls.
// The table still lists the replicas of lost boxes, which get no calls and do not count.
const DoorReplica* FindOnlyServingReplica(const DoorService& service) {
  const auto is_up = [](const DoorServer& one) { return one.state != ServerState::kDown; };
  if (std::ranges::count_if(service.servers, is_up) != 1) return nullptr;
  const DoorServer& server = *std::ranges::find_if(service.servers, is_up);
  if (server.state != ServerState::kReady || server.weight != 1) return nullptr;
  const auto is_active = [](const DoorReplica& one) {
    return one.reachable && one.address.use != AddressUse::kRests;
  };
  if (std::ranges::count_if(service.replicas, is_active) != 1) return nullptr;
  const DoorReplica& only = *std::ranges::find_if(service.replicas, is_active);
  return only.address.use == AddressUse::kServes ? &only : nullptr;
}

bool IsBoxDownFor(const DoorService* service, NodeId box) {
  return service != nullptr && std::ranges::any_of(service->servers, [&](const DoorServer& server) {
           return server.state == ServerState::kDown && server.weight > 0 && server.name == box.Hex();
         });
}

bool HasAnotherOwner(const DoorTable& table, std::uint32_t address, NodeId box, const std::string& name) {
  bool listed = false;
  for (const DoorService& service : table.services) {
    for (const DoorReplica& replica : service.replicas) {
      if (replica.address.number != address) continue;
      if (replica.node == box && (name.empty() || name == service.name)) return false;
      listed = true;
    }
  }
  return listed;
}

}  // namespace

const char* ToString(ProxyReason reason) {
  switch (reason) {
    case ProxyReason::kNone:
      break;
    case ProxyReason::kNoOwnAddress:
      return "the replica has no IP address of its own to which the kernel can forward connections";
    case ProxyReason::kHasRoute:
      return "the service has an HTTP route";
    case ProxyReason::kMaySleep:
      return "the service can sleep";
    case ProxyReason::kInnerPorts:
      return "the service has x-inner-ports";
    case ProxyReason::kNotOneReplica:
      return "the service does not have exactly one healthy container";
    case ProxyReason::kCallsItself:
      return "the replica calls itself";
    case ProxyReason::kUnconfirmed:
      return "the replica's box has not confirmed over UDP that it accepts direct connections from the "
             "caller";
  }
  return "";
}

CallTarget FindCallTarget(const DoorService& service, const AddressMap& map) {
  if (!service.any_port || KeptNumberOf(service) != 0) return {ProxyReason::kNoOwnAddress};
  if (service.http) return {ProxyReason::kHasRoute};
  if (service.may_sleep || service.holds) return {ProxyReason::kMaySleep};
  if (!service.inner_ports.empty()) return {ProxyReason::kInnerPorts};
  const DoorReplica* const only = FindOnlyServingReplica(service);
  if (only == nullptr) return {ProxyReason::kNotOneReplica};
  const std::uint32_t address = only->address.number;
  const auto far = map.far.find(address);
  const bool owns = only->node == map.self ? map.here.contains(address)
                                           : far != map.far.end() && far->second.box == only->node &&
                                                 far->second.service == service.name;
  if (!owns || IsKeptAddress(address)) return {ProxyReason::kNoOwnAddress};
  return {ProxyReason::kNone, only->node, address};
}

ProxyReason ChooseCallPath(const CallTarget& target, std::uint32_t caller, const AddressMap& map,
                           const ConfirmedCallers& confirmed) {
  if (target.proxy != ProxyReason::kNone) return target.proxy;
  if (target.address == caller) return ProxyReason::kCallsItself;
  if (target.box == map.self) return ProxyReason::kNone;
  const auto box = confirmed.find(target.box);
  const bool proven = map.here.contains(caller) && box != confirmed.end() && box->second.contains(caller);
  return proven ? ProxyReason::kNone : ProxyReason::kUnconfirmed;
}

std::map<std::uint32_t, CallEndTracker::Owner> CallEndTracker::FindOwners(Time now,
                                                                          const Facts& facts) const {
  std::map<std::uint32_t, Owner> owners;
  const auto is_lost = [&](NodeId box) {
    const auto silent = silent_since_.find(box);
    return facts.lost.contains(box) ||
           (silent != silent_since_.end() && now - silent->second >= kCallsOutlastSilence);
  };
  for (const auto& [address, replica] : facts.local) owners[address] = {facts.map.self, {}, replica};
  for (const auto& [address, far] : facts.map.far) {
    owners[address] = {.box = far.box,
                       .service = far.service,
                       .replaced = IsBoxDownFor(FindInDoor(facts.table, far.service), far.box),
                       .lost = is_lost(far.box)};
  }
  for (const auto& [address, before] : owners_) {
    if (owners.contains(address) || before.box == facts.map.self || is_lost(before.box)) continue;
    const Time since = facts.without_agent.contains(before.box) ? now : std::min(before.missing_since, now);
    if (now - since >= kCallsOutlastAbsence || std::ranges::binary_search(facts.table.refused, before.box) ||
        !facts.has_calls(address) || HasAnotherOwner(facts.table, address, before.box, before.service))
      continue;
    owners[address] = before;
    owners[address].missing_since = since;
  }
  return owners;
}

CallEndTracker::Ended CallEndTracker::Update(Time now, const Facts& facts) {
  std::erase_if(silent_since_, [&](const auto& entry) { return !facts.silent.contains(entry.first); });
  for (const NodeId& box : facts.silent) silent_since_.try_emplace(box, now);
  Ended ended;
  for (const auto& [address, before] : std::exchange(owners_, FindOwners(now, facts))) {
    const auto found = owners_.find(address);
    const bool gone = found == owners_.end() || found->second.box != before.box ||
                      (!before.service.empty() && found->second.service != before.service) ||
                      found->second.replica != before.replica || (found->second.lost && !before.lost);
    if (gone) ended.callers.insert(address);
    if (gone || (found->second.replaced && !before.replaced)) ended.servers.insert(address);
  }
  return ended;
}

bool CallEndTracker::IsAlive(std::uint32_t address) const {
  const auto found = owners_.find(address);
  return found != owners_.end() && !found->second.lost;
}

std::map<std::uint32_t, NodeId> CallEndTracker::Lingering() const {
  std::map<std::uint32_t, NodeId> lingering;
  for (const auto& [address, owner] : owners_)
    if (owner.missing_since != kNever) lingering[address] = owner.box;
  return lingering;
}

bool ProxyTriesUnreachable(const DoorTable& table, std::uint32_t address, bool proxy_lags) {
  for (const DoorService& service : table.services) {
    for (const DoorReplica& replica : service.replicas) {
      if (replica.reachable || replica.address.number != address) continue;
      const auto server = std::ranges::find(service.servers, replica.node.Hex(), &DoorServer::name);
      if (server != service.servers.end() && (proxy_lags || server->state == ServerState::kReady))
        return true;
    }
  }
  return false;
}

}  // namespace hs
