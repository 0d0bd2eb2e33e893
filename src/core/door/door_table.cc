#include "core/door/door_table.h"

#include <algorithm>
#include <charconv>
#include <string_view>
#include <utility>

#include "core/door/door_versions.h"
#include "core/model/numbered.h"
#include "core/model/sleep.h"
#include "core/model/zone.h"
#include "core/network/peers.h"

namespace hs {
namespace {

constexpr std::uint32_t kWeightMax = 256;  // HAProxy's

std::string ServerName(ReplicaId id) {
  std::string hex(16, '0');
  for (int i = 0; i < 16; ++i) hex[i] = "0123456789abcdef"[id.value >> (60 - 4 * i) & 15];
  return hex;
}

// A container may have an address without a port: it says on none of them that it listens.
bool HasPlace(const ReplicaStatus& status) { return !status.address.ip.IsUnspecified(); }

// Replicas that a restarted agent has just adopted count: they served a moment ago.
bool Ready(const ReplicaStatus& status, bool panic) {
  return status.state == ReplicaState::kRunning && (panic || status.health != Health::kUnhealthy) &&
         HasPlace(status);
}

struct Found {
  NodeId node;
  const Member* member;  // null: not in the table, which only this node itself may be
  bool reachable;
  const ReplicaStatus* status;
};

DoorServer Local(const ReplicaStatus& status, ServerState state) {
  DoorServer server;
  server.name = ServerName(status.id);
  server.address = status.address;
  server.state = state;
  return server;
}

DoorServer Remote(const Member& member, std::uint32_t ready, bool reachable) {
  DoorServer server;
  server.name = member.id.Hex();
  server.address = {member.meta->address.ip, member.meta->inbound_http};
  server.tls = true;
  server.tcp_port = member.meta->inbound_tcp;
  server.names_port = member.meta->inbound_names;
  server.weight = std::clamp<std::uint32_t>(ready, 1, kWeightMax);
  server.state = !reachable ? ServerState::kDown : ready > 0 ? ServerState::kReady : ServerState::kDrain;
  return server;
}

bool Reachable(const Member& member) {
  return IsPresent(member.state) || member.state == MemberState::kAgentDown;
}

// Most of what runs looks unhealthy: then the checks tell more of an overload, or of themselves, than of the
// replicas, and the few that look well would get what all of them could hardly carry.
bool Panic(const std::vector<Found>& found, const std::vector<SummedServer>& summed) {
  std::size_t running = 0, well = 0;
  for (const SummedServer& server : summed) {
    if (!Reachable(*server.member)) continue;
    running += server.at->running;
    well += server.at->well;
  }
  for (const Found& f : found) {
    if (!f.reachable) continue;
    running += Ready(*f.status, true);
    well += Ready(*f.status, false);
  }
  return 2 * well < running || well == 0;
}

// The ejections that doors follow: of at most half of the ready replicas, and those with more ejections first.
// New replicas that are held back are added.
std::vector<ReplicaId> EjectedAmong(const std::vector<Found>& found,
                                    const std::vector<SummedServer>& summed) {
  std::vector<const ReplicaStatus*> ejected;
  std::size_t ready = 0;
  for (const SummedServer& server : summed) ready += Reachable(*server.member) ? server.at->well : 0;
  for (const Found& f : found) {
    if (!f.reachable || !Ready(*f.status, false)) continue;
    ++ready;
    if (IsEjected(*f.status)) ejected.push_back(f.status);
  }
  std::ranges::sort(ejected, std::ranges::greater{},
                    [](const ReplicaStatus* of) { return std::pair(of->outlier.ejections, of->id); });
  std::vector<ReplicaId> ids;
  for (std::size_t i = 0; i < std::min(ejected.size(), ready / 2); ++i) ids.push_back(ejected[i]->id);
  const std::size_t outliers = ids.size();
  for (const Found& f : found) {
    if (f.reachable && Ready(*f.status, false) && f.status->outlier.state == OutlierState::kHeldBack)
      ids.push_back(f.status->id);
  }
  if (ids.size() == ready) ids.resize(outliers);
  return ids;
}

void AddServers(const DoorInput& input, const std::vector<Found>& found,
                const std::vector<SummedServer>& summed, DoorService& service) {
  const bool panic = Panic(found, summed);
  // Silence may be this node's own; where nobody else could answer, the silent are asked all the same.
  const bool deserted = std::none_of(found.begin(), found.end(),
                                     [&](const Found& f) { return Ready(*f.status, true) && f.reachable; }) &&
                        std::ranges::none_of(summed, [](const SummedServer& server) {
                          return server.at->running > 0 && Reachable(*server.member);
                        });
  struct Elsewhere {
    const Member* member;
    bool reachable;
    std::uint32_t ready;  // replicas; 0: only draining ones
  };
  std::vector<Elsewhere> elsewhere;
  const std::vector<ReplicaId> ejections = panic ? std::vector<ReplicaId>{} : EjectedAmong(found, summed);
  for (const Found& f : found) {
    const bool ejected = std::ranges::count(ejections, f.status->id) > 0;
    const bool ready = Ready(*f.status, panic) && !ejected;
    const bool draining = f.status->state == ReplicaState::kDraining && HasPlace(*f.status);
    if (!ready && !draining && !ejected) continue;
    if (f.node == input.self) {
      service.local.push_back(Local(*f.status, ready ? ServerState::kReady : ServerState::kDrain));
      service.local.back().ejected = ejected;
    } else {
      // What is found of one node comes in a row.
      if (elsewhere.empty() || elsewhere.back().member != f.member)
        elsewhere.push_back({f.member, f.reachable, 0});
      elsewhere.back().ready += ready;
    }
  }
  for (const auto& [member, at] : summed) {
    const std::uint32_t ready = panic ? at->running : at->well;
    if (ready > 0 || at->draining > 0) elsewhere.push_back({member, Reachable(*member), ready});
  }
  std::ranges::sort(elsewhere, {}, [](const Elsewhere& of) { return of.member->id; });
  for (std::size_t i = elsewhere.size(); i > 1; --i) {  // a summary lists each number of a set alone
    if (elsewhere[i - 1].member != elsewhere[i - 2].member) continue;
    elsewhere[i - 2].ready += elsewhere[i - 1].ready;
    elsewhere.erase(elsewhere.begin() + static_cast<std::ptrdiff_t>(i - 1));
  }
  const auto by_name = [](const DoorServer& a, const DoorServer& b) { return a.name < b.name; };
  std::sort(service.local.begin(), service.local.end(), by_name);
  service.servers = service.local;
  const Member* const self = input.members.Find(input.self);
  for (const auto& [of, reachable, ready] : elsewhere) {
    const Member& member = *of;
    if (member.meta->inbound_http == 0 && member.meta->inbound_tcp == 0) continue;
    const bool asked = reachable || (deserted && member.state == MemberState::kUnreachable);
    service.servers.push_back(Remote(member, ready, asked));
    service.servers.back().other_zone = self != nullptr && ZoneOf(member) != ZoneOf(*self);
  }
}

bool IsReady(const DoorService& service) {
  return std::ranges::find(service.servers, ServerState::kReady, &DoorServer::state) != service.servers.end();
}

// While no replica of a container's service serves, those that start are listed for its peers. For requests nothing
// changes: those that drain go on to do so.
void AddStarting(const DoorInput& input, const std::vector<Found>& found, DoorService& service) {
  if (!service.any_port || service.networks.empty() || service.may_sleep || IsReady(service)) return;
  for (const Found& f : found) {
    if (f.status->state != ReplicaState::kStarting || !HasPlace(*f.status) || !f.reachable) continue;
    const bool here = f.node == input.self;
    if (!here && f.member->meta->inbound_names == 0) continue;
    DoorServer server = here ? Local(*f.status, ServerState::kDown) : Remote(*f.member, 0, false);
    server.weight = 0;
    const auto same = std::ranges::find(service.servers, server.name, &DoorServer::name);
    if (same != service.servers.end()) {
      same->weight = 0;  // a box that also has one on its way out
      continue;
    }
    // This box's own stand first.
    const auto at = here ? service.servers.begin() + static_cast<std::ptrdiff_t>(service.local.size())
                         : service.servers.end();
    service.servers.insert(at, server);
    if (here) service.local.push_back(std::move(server));
  }
}

void AddAddresses(const std::vector<Found>& found, const std::vector<SummedServer>& summed,
                  DoorService& service) {
  if (!service.any_port || service.networks.empty()) return;
  for (const Found& f : found) {
    const IpAddress box = f.member == nullptr ? IpAddress{} : f.member->meta->address.ip;
    if (const auto address = OwnAddressOf(*f.status, box))
      service.replicas.push_back({f.node, *address, f.reachable});
  }
  for (const auto& [member, at] : summed) {
    for (const ReplicaAddress& address : at->addresses)
      service.replicas.push_back({member->id, address, Reachable(*member)});
  }
  std::ranges::sort(service.replicas);
}

// Each number of a numbered service has a version of its own, so those show no rollout.
void AddVersions(const DoorInput& input, const DesiredService& desired, const std::vector<Found>& found,
                 DoorService& service) {
  const auto is_first_version = [&](const Found& f) { return f.status->spec == found.front().status->spec; };
  if (!TakesVisitors(service) || IsNumberOfSet(desired.spec) || std::ranges::all_of(found, is_first_version))
    return;
  std::vector<VersionPlace> places;
  for (const Found& f : found) {
    if (!f.reachable || !HasPlace(*f.status)) continue;
    const bool here = f.node == input.self;
    places.push_back({f.status->spec, f.status->state, here, here ? ServerName(f.status->id) : f.node.Hex()});
  }
  service.versions = ChooseDoorVersions(desired.hash, std::move(places));
}

// Under a new name a service serves nobody yet: what is left of the old one keeps the entrance until it does.
bool KeepsEntrance(const DoorInput& input, std::string_view name, const std::vector<Found>& found,
                   std::vector<DoorService>& services) {
  for (const DesiredService& heir : input.services) {
    if (std::ranges::find(heir.succeeds, name) == heir.succeeds.end()) continue;
    const auto own = std::ranges::find(services, StoredNameOf(heir.spec), &DoorService::name);
    DoorService service;
    service.name = name;
    service.stack = heir.stack;
    service.short_name = name;
    AddServers(input, found, {}, service);
    if (own == services.end() || IsReady(*own) || !IsReady(service)) return false;
    service.http = std::exchange(own->http, std::nullopt);
    service.more_routes = std::exchange(own->more_routes, {});
    service.route_rules = std::exchange(own->route_rules, {});
    service.tls = std::exchange(own->tls, {});
    service.http_protocol = own->http_protocol;
    service.sticky = own->sticky;
    service.port = own->port;
    service.compress = own->compress;
    service.ports = std::exchange(own->ports, {});
    service.networks = own->networks;
    service.any_port = own->any_port;
    service.inner_ports = own->inner_ports;
    AddAddresses(found, {}, service);
    services.push_back(std::move(service));
    return true;
  }
  return false;
}

struct SetParts {
  std::vector<std::size_t> numbers;  // places among the services
  std::vector<Found> found;
  std::vector<SummedServer> summed;
};

// The entry of a numbered service has the replicas of all numbers, and takes their routes and ports.
DoorService JoinNumbers(const DoorInput& input, SetParts parts, std::vector<DoorService>& services) {
  const NumberedSet& set = input.services[parts.numbers.front()].spec.set;
  DoorService whole = services[parts.numbers.front()];
  whole.name = set.name;
  whole.short_name = set.name_in_file;
  for (NetworkUse& use : whole.networks) {
    const auto common = std::ranges::find(set.networks, use.name, &NetworkUse::name);
    use.aliases = common == set.networks.end() ? std::vector<std::string>{} : common->aliases;
  }
  whole.local.clear();
  whole.replicas.clear();
  std::ranges::stable_sort(parts.found, {}, &Found::node);
  AddServers(input, parts.found, parts.summed, whole);
  AddAddresses(parts.found, parts.summed, whole);
  AddStarting(input, parts.found, whole);
  for (const std::size_t place : parts.numbers) {
    DoorService& number = services[place];
    number.http.reset();
    number.more_routes.clear();
    number.route_rules.clear();
    number.tls = {};
    number.sticky.clear();
    number.ports.clear();
  }
  return whole;
}

// A service that has given up its numbers has their replicas until they end.
void TakeFormerNumbers(const DoorInput& input, const DesiredService& heir,
                       std::map<std::string_view, std::vector<Found>>& by_service) {
  for (const std::string& name : heir.succeeds) {
    if (!by_service.contains(name) || FindDesired(input.services, name) != nullptr ||
        !FitsSlot((heir.spec.name + "-").append(kSlotTemplate), name))
      continue;
    std::vector<Found>& own = by_service[heir.spec.name];
    std::ranges::copy(by_service.at(name), std::back_inserter(own));
    std::ranges::stable_sort(own, {}, &Found::node);
    by_service.erase(name);
  }
}

// One that nobody asks for any more.
DoorService Remains(std::string_view name, const std::vector<Found>& found, NodeId self) {
  DoorService service;
  service.name = name;
  for (const Found& f : found) {
    const bool draining = f.status->state == ReplicaState::kDraining && HasPlace(*f.status);
    if (f.node == self && (draining || Ready(*f.status, true)))
      service.local.push_back(Local(*f.status, ServerState::kDrain));
  }
  std::ranges::sort(service.local, {}, &DoorServer::name);
  service.servers = service.local;
  return service;
}

}  // namespace

std::optional<ReplicaId> ReplicaOf(std::string_view server_name) {
  std::uint64_t value = 0;
  const char* end = server_name.data() + server_name.size();
  const auto [parsed, error] = std::from_chars(server_name.data(), end, value, 16);
  if (server_name.size() != 16 || parsed != end || error != std::errc()) return std::nullopt;
  return ReplicaId{value};
}

DoorTable BuildDoorTable(const DoorInput& input) {
  std::map<std::string_view, std::vector<Found>> by_service;
  auto known = input.members.begin();  // both are sorted by id
  for (const auto& [node, report] : input.reports) {
    while (known != input.members.end() && known->first < node) ++known;
    const Member* member = known != input.members.end() && known->first == node ? &known->second : nullptr;
    if (node != input.self && member == nullptr) continue;
    const bool reachable = node == input.self || Reachable(*member);
    for (const ReplicaStatus& status : report->replicas)
      by_service[status.service].push_back({node, member, reachable, &status});
  }
  std::map<std::string_view, SetParts> sets;
  DoorTable table;
  for (const DesiredService& desired : input.services) {
    TakeFormerNumbers(input, desired, by_service);
    DoorService service;
    service.name = desired.spec.name;
    service.http = desired.spec.http;
    service.more_routes = desired.spec.more_routes;
    service.route_rules = desired.spec.route_rules;
    service.tls = desired.spec.tls;
    service.http_protocol = desired.spec.http_protocol;
    service.sticky = desired.spec.sticky;
    service.port = desired.spec.container ? desired.spec.container->port : 0;
    service.compress = desired.spec.compress;
    service.ports = desired.spec.ports;
    service.stack = desired.stack;
    service.short_name = desired.spec.short_name.empty() ? service.name : desired.spec.short_name;
    service.networks = desired.spec.networks;
    service.any_port = desired.spec.container.has_value();
    service.inner_ports = desired.spec.inner_ports;
    service.dnsrr = desired.spec.dnsrr;
    service.may_sleep = MaySleep(desired.spec);
    service.holds = HoldsRequests(desired);
    const auto found = by_service.find(service.name);
    const auto summed = input.summed.find(service.name);
    static const std::vector<Found> kNoneFound;
    static const std::vector<SummedServer> kNoneSummed;
    AddServers(input, found == by_service.end() ? kNoneFound : found->second,
               summed == input.summed.end() ? kNoneSummed : summed->second, service);
    AddAddresses(found == by_service.end() ? kNoneFound : found->second,
                 summed == input.summed.end() ? kNoneSummed : summed->second, service);
    if (found != by_service.end()) AddStarting(input, found->second, service);
    if (found != by_service.end()) AddVersions(input, desired, found->second, service);
    if (IsNumberOfSet(desired.spec)) {
      service.set = desired.spec.set.name;
      SetParts& parts = sets[desired.spec.set.name];
      parts.numbers.push_back(table.services.size());
      if (found != by_service.end()) std::ranges::copy(found->second, std::back_inserter(parts.found));
      if (summed != input.summed.end()) std::ranges::copy(summed->second, std::back_inserter(parts.summed));
    }
    table.services.push_back(std::move(service));
    if (found != by_service.end()) by_service.erase(found);
  }
  ConnectPeers(input.services, table.services);
  for (auto& [name, parts] : sets) {
    // The other side of a cut may have given the name to another stack.
    if (std::ranges::count(table.services, name, &DoorService::name) > 0) continue;
    // Replicas from before it had numbers, and numbers that were scaled away, drain where their requests are.
    for (auto rest = by_service.lower_bound(name);
         rest != by_service.end() && rest->first.starts_with(name);) {
      const bool own =
          rest->first == name || FitsSlot(std::string(name).append("-").append(kSlotTemplate), rest->first);
      if (own) std::ranges::copy(rest->second, std::back_inserter(parts.found));
      rest = own ? by_service.erase(rest) : std::next(rest);
    }
    table.services.push_back(JoinNumbers(input, std::move(parts), table.services));
  }
  for (const auto& [name, found] : by_service) {
    if (KeepsEntrance(input, name, found, table.services)) continue;
    DoorService service = Remains(name, found, input.self);
    if (!service.local.empty()) table.services.push_back(std::move(service));
  }
  std::sort(table.services.begin(), table.services.end(),
            [](const DoorService& a, const DoorService& b) { return a.name < b.name; });
  return table;
}

}  // namespace hs
