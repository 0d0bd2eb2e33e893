// Addresses that services keep, on this box: who has one, who reaches it without the proxy, and over which boxes.
#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <thread>

#include "core/engines/peers.h"
#include "runtime/network/network_impl.h"
#include "runtime/process/one_off_id.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

constexpr int kPathTries = 25;

bool OnOneNetwork(const DoorService& a, const DoorService& b) {
  return std::ranges::any_of(a.networks, [&](const NetworkUse& use) {
    return std::ranges::find(b.networks, use.name, &NetworkUse::name) != b.networks.end();
  });
}

// Of another box that has, or will soon have, the service's only container; none: this one has it, or nobody.
Endpoint BoxOf(const DoorService& service) {
  for (const DoorServer& server : service.servers) {
    if (server.tls && server.names_port != 0 && (server.state != ServerState::kDown || IsStarting(server)))
      return {server.address.ip, server.names_port};
  }
  return {};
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
    if (KeptBy(service).IsUnspecified()) continue;
    const bool is_here = std::ranges::any_of(attached, [&](const auto& entry) {
      return entry.second.service == service.name && entry.second.HasAddress() && !entry.second.host &&
             !IsOneOff(entry.first);
    });
    if (is_here) here.push_back(&service);
    if (is_here || paths.contains(BoxOf(service))) all.push_back(&service);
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

bool NetworkHost::Impl::InstructCarrier() const {
  std::string to;
  bool any = false;
  for (const DoorService& service : table.services) {
    const IpAddress kept = KeptBy(service);
    any = any || !kept.IsUnspecified();
    const Endpoint box = kept.IsUnspecified() ? Endpoint{} : BoxOf(service);
    if (box && box.ip.IsV4()) to += fmt::format("to {} {}\n", kept.ToString(), box.ToString());
  }
  const std::filesystem::path file = options.dir / "carrier";
  const std::string before = ReadFile(file).value_or("");
  if (!any && before.empty()) return false;
  const std::string text = fmt::format("node {}\nvia {}\n{}", options.node.Hex(), rules.carrier, to);
  return text != before && WriteFile(file, text, false).has_value();
}

// Members tell each other their addresses in the first moments, so the way between them should be known by then.
void NetworkHost::Impl::AwaitPaths() {
  std::set<Endpoint> boxes;
  for (const DoorService& service : table.services)
    if (!KeptBy(service).IsUnspecified()) boxes.insert(BoxOf(service));
  boxes.erase(Endpoint{});
  const bool fresh =
      std::ranges::any_of(boxes, [&](const Endpoint& box) { return asked.insert(box).second; });
  for (int i = 0; fresh && i < kPathTries && !std::ranges::includes(paths, boxes); ++i) {
    std::this_thread::sleep_for(10ms);
    (void)ReadPaths();
  }
}

bool NetworkHost::Impl::ReadPaths() {
  std::set<Endpoint> found;
  std::istringstream lines_of(ReadFile(options.dir / "paths").value_or(""));
  for (std::string line; std::getline(lines_of, line);)
    if (const auto box = Endpoint::Parse(line)) found.insert(*box);
  return std::exchange(paths, std::move(found)) != paths;
}

}  // namespace hs
