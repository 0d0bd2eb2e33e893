// Addresses that services keep, on this box: who has one, and who reaches it by TCP without the proxy.
#include <algorithm>

#include "core/engines/peers.h"
#include "runtime/network/network_impl.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

bool OnOneNetwork(const DoorService& a, const DoorService& b) {
  return std::ranges::any_of(a.networks, [&](const NetworkUse& use) {
    return std::ranges::find(b.networks, use.name, &NetworkUse::name) != b.networks.end();
  });
}

// While it does not, connections are refused at once, and none waits for a container that is gone.
bool RunsElsewhere(const DoorService& service) {
  return std::ranges::any_of(service.servers, [](const DoorServer& server) {
    return server.tls && (server.state != ServerState::kDown || IsStarting(server));
  });
}

}  // namespace

const DoorService* NetworkHost::Impl::FindService(const std::string& name) const {
  const auto found = std::ranges::lower_bound(table.services, name, {}, &DoorService::name);
  return found != table.services.end() && found->name == name ? &*found : nullptr;
}

// Containers write addresses down and tell them to others: Sentinels on different boxes have to know one master by one
// address. Plain processes have that of this box, which leads to wherever the service runs.
IpAddress NetworkHost::Impl::AddressFor(const DoorService& caller, const std::string& service) const {
  const DoorService* const called = FindService(service);
  const IpAddress kept = called != nullptr && caller.any_port ? KeptBy(*called) : IpAddress{};
  return kept.IsUnspecified() ? AddressOfService(service) : kept;
}

// None: it keeps none, or another replica here has it and still runs.
IpAddress NetworkHost::Impl::TakeKept(const std::string& service) {
  const DoorService* const known = FindService(service);
  const IpAddress kept = known == nullptr ? IpAddress{} : KeptBy(*known);
  if (kept.IsUnspecified()) return {};
  for (auto& [id, other] : attached) {
    if (other.kept != kept || other.host) continue;
    const std::string name = IdText(id);
    const bool runs = std::ranges::any_of(known->local, [&](const DoorServer& server) {
      return server.name == name && server.state == ServerState::kReady;
    });
    if (runs) return {};
    RemoveLink(WireOf(id));  // it has stopped, and would answer for its successor
  }
  return kept;
}

std::set<Reach> NetworkHost::Impl::DirectPairs() const {
  std::vector<const DoorService*> here;
  std::vector<const DoorService*> all;
  for (const DoorService& service : table.services) {
    const std::uint32_t kept = KeptNumberOf(service);
    const bool is_here = addresses.here.contains(kept);
    const auto far = addresses.far.find(kept);
    if (is_here) here.push_back(&service);
    if (is_here ||
        (far != addresses.far.end() && RunsElsewhere(service) && paths.answering.contains(far->second.box)))
      all.push_back(&service);
  }
  std::set<Reach> pairs;
  for (const DoorService* a : here) {
    for (const DoorService* b : all) {
      if (a == b || !OnOneNetwork(*a, *b)) continue;
      pairs.emplace(KeptBy(*a), KeptBy(*b));
      pairs.emplace(KeptBy(*b), KeptBy(*a));
    }
  }
  return pairs;
}

// Containers that started before their service had peers.
std::map<IpAddress, IpAddress> NetworkHost::Impl::Former() const {
  std::map<IpAddress, IpAddress> former;
  for (const auto& [id, one] : attached) {
    if (IsOneOff(id)) continue;
    const DoorService* const service = FindService(one.service);
    const IpAddress kept = service == nullptr ? IpAddress{} : KeptBy(*service);
    const auto has_it = [&](const auto& other) { return other.second.kept == kept; };
    if (!kept.IsUnspecified() && one.HasAddress() && !one.host && std::ranges::none_of(attached, has_it))
      former.emplace(kept, AddressIn(one));
  }
  return former;
}

}  // namespace hs
