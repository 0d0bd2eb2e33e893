// Addresses of containers on other boxes: where they are, what the carrier is told, and what it reports.
#include <fmt/format.h>

#include <algorithm>

#include "core/network/kept_addresses.h"
#include "runtime/network/container_routes.h"
#include "runtime/network/flows.h"
#include "runtime/network/network_impl.h"
#include "runtime/os/files.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

// Bridges of other agents on this kernel, and the addresses that services keep there.
std::vector<Subnet> SubnetsOfOtherAgents(const std::string& bridge) {
  std::vector<Subnet> subnets;
  for (const UsedSubnet& used : SubnetsInUse(bridge).value_or(std::vector<UsedSubnet>{}))
    if (used.by_agent && used.subnet.bits >= AddressPlan::kBits) subnets.push_back(used.subnet);
  return subnets;
}

bool KeepsAddress(const DoorService& service) { return KeptNumberOf(service) != 0; }

// A server then learns that its clients there are gone, and frees their locks and their work.
void EndCallsOfLostBoxes(NodeId self, const std::vector<CarrierBox>& before,
                         const std::vector<CarrierBox>& boxes) {
  std::set<IpAddress> lost;
  for (const CarrierBox& box : boxes)
    if (box.lost) lost.insert(box.address.ip);
  for (const CarrierBox& box : boxes)
    if (!box.lost) lost.erase(box.address.ip);  // boxes may share an address
  for (const CarrierBox& box : before)
    if (box.lost) lost.erase(box.address.ip);
  const auto own = std::ranges::find(boxes, self, &CarrierBox::id);
  if (own != boxes.end()) EndConnectionsFrom(lost, own->address.port);
}

}  // namespace

std::string NetworkHost::Impl::NameOfBox(NodeId id) const {
  const auto found = std::ranges::find(boxes, id, &CarrierBox::id);
  return found == boxes.end() ? id.Short() : found->name;
}

Result<std::uint32_t> NetworkHost::Impl::FreePlace(ReplicaId id, bool closed) const {
  std::set<std::uint32_t> taken(table.reserved.begin(), table.reserved.end());
  for (const auto& [other, one] : attached) taken.insert(NumberOf(AddressIn(one)));
  for (const DoorService& service : table.services)
    for (const DoorReplica& replica : service.replicas) taken.insert(replica.address.number);
  MemberRank rank;
  for (const CarrierBox& box : boxes) {
    if (box.address.ip.IsV4()) taken.insert(NumberOf(box.address.ip));
    rank.count += box.id != options.node;
    rank.index += box.id < options.node;
  }
  const Subnet quarter = closed ? rules.plan.Closed() : rules.plan.Open();
  const std::optional<std::uint32_t> address = ChooseAddress(quarter.first, rank, id.value, taken);
  if (!address) return Fail(Reaction::kRetryLater, "every address for containers of this box is in use");
  return *address - rules.plan.first;
}

CarrierOrders NetworkHost::Impl::OrdersForCarrier() const {
  CarrierOrders orders{.node = options.node};
  if (prepared) orders.ports = Ipv6UdpPorts();
  orders.kept = prepared && !attached.empty() && std::ranges::any_of(table.services, KeepsAddress);
  const std::vector<Subnet> near =
      addresses.far.empty() ? std::vector<Subnet>{} : SubnetsOfOtherAgents(rules.bridge);
  const bool has_member = std::ranges::any_of(addresses.here, IsKeptAddress);
  std::set<NodeId> with_members;
  if (orders.kept) orders.via = rules.carrier;
  for (const auto& entry : addresses.far) {
    const Subnet address{entry.first, 32};
    const bool routed =
        std::ranges::none_of(near, [&](const Subnet& other) { return other.Overlaps(address); });
    orders.to[address.first] = {entry.second.box, entry.second.service, routed};
    if (routed) orders.via = rules.carrier;
    if (has_member && IsKeptAddress(address.first)) with_members.insert(entry.second.box);
  }
  for (const auto& [address, box] : calls.Lingering()) {
    orders.to.try_emplace(address, CarrierTarget{box, ""});
    orders.via = rules.carrier;
  }
  if (orders.to.empty() && std::chrono::steady_clock::now() >= relays_until) return orders;
  orders.here = addresses.here;
  for (CarrierBox box : boxes) {
    if (std::ranges::binary_search(table.refused, box.id)) continue;
    box.watched = box.watched || with_members.contains(box.id);
    orders.boxes.push_back(std::move(box));
  }
  calls.AddOrders(table, addresses, orders);
  return orders;
}

void NetworkHost::Impl::KeepRoutingRule() {
  const Result<void> kept = addresses.far.empty()
                                ? Result<void>{}
                                : RouteFromBridge(rules.bridge, RouteTableOf(options.node), true);
  routing_problem = kept ? "" : kept.error().message;
}

// A box without containers keeps no process for them once it relays no more.
void NetworkHost::Impl::RepairCarrier() {
  if (!told) return;
  KeepRoutingRule();
  if (addresses.far.empty() || Ipv6UdpPorts() != ipv6_ports) InstructCarrier();
  if (carries || !attached.empty()) return WakeResolver();  // or start it, should it have ended
  std::error_code error;
  if (!std::filesystem::remove(options.dir / "carrier", error)) return;
  std::filesystem::remove(options.dir / "replicas", error);
  (void)KnockAtResolver();
  resolver.Reset();
}

void NetworkHost::Impl::InstructCarrier() {
  const CarrierOrders orders = OrdersForCarrier();
  carries = !orders.via.empty() || !orders.boxes.empty() || !orders.ports.empty();
  ipv6_ports = orders.ports;
  KeepRoutingRule();
  const std::filesystem::path file = options.dir / "carrier";
  const std::string before = ReadFile(file).value_or("");
  const std::string text = RenderOrders(orders);
  if ((!carries && before.empty()) || text == before || !ReplaceFile(file, text, 0640)) return;
  std::error_code error;
  std::filesystem::create_directories(options.dir / "replicas", error);  // the resolver ends without it
  WakeResolver();
}

bool NetworkHost::Impl::ReadPaths() {
  CarrierPaths found = carries ? ParsePaths(ReadFile(options.dir / "paths").value_or("")) : CarrierPaths{};
  if (paths.silent.empty()) all_answered_at = std::chrono::steady_clock::now();
  if (found.silent != paths.silent) tables.clear();
  return std::exchange(paths, std::move(found)) != paths;
}

void NetworkHost::Impl::Refresh() {
  if (!told) return;
  std::vector<OwnReplica> own;
  for (const auto& [id, one] : attached) {
    if (prepared && one.HasAddress() && !one.host && !IsOneOff(id))
      own.push_back({id, one.service, NumberOf(AddressIn(one))});
  }
  std::set<NodeId> old_boxes;
  for (const CarrierBox& box : boxes)
    if (box.old) old_boxes.insert(box.id);
  addresses = MapAddresses(options.node, table, own, old_boxes);
  if (prepared) calls.Prepare(SceneOfCalls());
  InstructCarrier();
  AwaitPaths();
  RefreshRules();
}

std::vector<std::string> NetworkHost::Impl::CarrierTroubles() const {
  std::vector<std::string> found = paths.troubles;
  if (!routing_problem.empty())
    found.push_back("its containers cannot reach the IP addresses of containers on other boxes: " +
                    routing_problem + ". The box's kernel needs CONFIG_IP_MULTIPLE_TABLES");
  std::set<NodeId> reachable;  // of the others `status` tells anyway
  for (const DoorService& service : table.services) {
    for (const DoorReplica& replica : service.replicas)
      if (replica.reachable && paths.silent.contains(replica.node)) reachable.insert(replica.node);
  }
  const auto first =
      std::ranges::find_if(boxes, [&](const CarrierBox& box) { return reachable.contains(box.id); });
  // By then the other box has replaced a carrier that hangs.
  if (first != boxes.end() && std::chrono::steady_clock::now() >= all_answered_at + kHelperPatience) {
    found.push_back(fmt::format(
        "its containers cannot reach the IP addresses of containers on {}{}: UDP port {} gets no answer. "
        "Open it between the boxes",
        first->name, reachable.size() > 1 ? fmt::format(" and {} more", reachable.size() - 1) : "",
        first->address.port));
  }
  for (const AddressClash& clash : addresses.lost)
    if (clash.mends) found.push_back(ClashText(clash));
  return found;
}

std::string NetworkHost::Impl::ClashText(const AddressClash& clash) const {
  return fmt::format(
      "{} has the address {}, which a replica on {} also uses. The local replica gets a new address at its "
      "next start",
      ReplicaName(clash.replica.service, clash.replica.id), AddressOf(clash.replica.address).ToString(),
      NameOfBox(clash.owner));
}

void NetworkHost::See(std::vector<CarrierBox> boxes, bool relayed) {
  const std::lock_guard lock(impl_->mutex);
  const auto now = std::chrono::steady_clock::now();
  const bool begins = relayed && now >= impl_->relays_until;
  if (relayed) impl_->relays_until = now + kRelayLinger;
  EndCallsOfLostBoxes(impl_->options.node, impl_->boxes, boxes);
  if (std::exchange(impl_->boxes, std::move(boxes)) == impl_->boxes && !begins) return;
  impl_->tables.clear();
  impl_->Refresh();
}

std::vector<ReplicaId> NetworkHost::TakeClashing() {
  const std::lock_guard lock(impl_->mutex);
  std::vector<ReplicaId> fresh;
  for (const ReplicaId id : TakeDueClashes(impl_->addresses, impl_->clashes_told)) {
    for (const auto& [other, one] : impl_->attached)
      if (other == id || (one.host == id && !IsOneOff(other))) fresh.push_back(other);
  }
  return fresh;
}

}  // namespace hs
