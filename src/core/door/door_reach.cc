#include "core/door/door_reach.h"

#include <algorithm>

#include "base/hash.h"
#include "core/network/names.h"
#include "core/network/peers.h"

namespace hs {
namespace {

bool HasOwnNetwork(const DoorService& service) { return service.any_port && !service.networks.empty(); }

bool IsConfined(const DoorService& service) {
  return HasOwnNetwork(service) && std::ranges::all_of(service.networks, &NetworkUse::internal);
}

// Peers share a real network too, so their own networks add no service.
std::string CallerKeyOf(const DoorService& service) {
  std::string networks = IsConfined(service) ? "confined" : "";
  for (const NetworkUse& use : service.networks)
    if (!IsOfPeers(use)) networks += '\n' + use.name;
  return std::to_string(Hash64(networks));
}

}  // namespace

std::map<std::string, CallerGroup> CallerGroupsOf(const DoorTable& table) {
  std::map<std::string, CallerGroup> groups;
  std::map<IpAddress, std::set<std::string>> claims;
  for (const DoorService& caller : table.services) {
    if (!HasOwnNetwork(caller) || caller.local.empty()) continue;
    const auto [group, fresh] = groups.try_emplace(CallerKeyOf(caller));
    for (const DoorServer& replica : caller.local) claims[replica.address.ip].insert(group->first);
    if (!fresh) continue;
    group->second.confined = IsConfined(caller);
    for (const auto& [name, services] : NamesFor(table, caller))
      group->second.services.insert(services.begin(), services.end());
  }
  for (const auto& [address, keys] : claims)
    if (keys.size() == 1) groups.at(*keys.begin()).addresses.insert(address);
  // A fixed address may lie outside the box's range for such containers. It is confined also while it does not serve.
  for (const DoorService& caller : table.services) {
    const auto part = [&](int shift) { return static_cast<std::uint8_t>(caller.identity.address >> shift); };
    const IpAddress address = IpAddress::V4(part(24), part(16), part(8), part(0));
    if (caller.identity.address == 0 || !IsConfined(caller) || claims.contains(address)) continue;
    CallerGroup& waiting = groups["0"];
    waiting.confined = true;
    waiting.addresses.insert(address);
  }
  return groups;
}

bool HasConfinedContainers(const DoorTable& table) { return std::ranges::any_of(table.services, IsConfined); }

}  // namespace hs
