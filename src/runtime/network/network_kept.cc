// The addresses of version 0.2 (core/network/kept_addresses.h) on this box: who has one, and who reaches it by TCP without
// the proxy.
#include <algorithm>
#include <thread>

#include "core/network/kept_addresses.h"
#include "core/network/peers.h"
#include "runtime/network/network_impl.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

constexpr int kPathTries = 25;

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
  if (known == nullptr) return {};
  const IpAddress kept = KeptBy(*known);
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

// Members tell each other their addresses in the first moments, so the way between them should be known by then.
void NetworkHost::Impl::AwaitPaths() {
  std::set<NodeId> wanted;
  if (std::ranges::any_of(addresses.here, IsKeptAddress)) {
    for (const auto& [address, far] : addresses.far)
      if (IsKeptAddress(address)) wanted.insert(far.box);
  }
  const bool fresh = !std::ranges::includes(asked, wanted);
  asked.insert(wanted.begin(), wanted.end());
  (void)ReadPaths();
  for (int i = 0; fresh && i < kPathTries && !std::ranges::includes(paths.answering, wanted); ++i) {
    std::this_thread::sleep_for(10ms);
    (void)ReadPaths();
  }
}

}  // namespace hs
