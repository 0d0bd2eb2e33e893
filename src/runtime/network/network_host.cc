#include <fmt/format.h>
#include <net/if.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "base/prng.h"
#include "core/model/container.h"
#include "core/model/members.h"
#include "core/network/names.h"
#include "core/network/way_out.h"
#include "runtime/network/container_routes.h"
#include "runtime/network/flows.h"
#include "runtime/network/names_files.h"
#include "runtime/network/network_impl.h"
#include "runtime/network/range.h"
#include "runtime/network/resolv_files.h"
#include "runtime/os/files.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr int kIpv6MtuMin = 1280;
constexpr int kRangeTries = 5;
constexpr auto kTablePatience = 2s;
constexpr std::string_view kServiceMode = "service:";

bool IsClosed(const ServiceSpec& spec) {
  return !spec.networks.empty() && std::ranges::all_of(spec.networks, &NetworkUse::internal);
}

bool AnswersQuestions(const ServiceSpec& spec) {
  return (spec.container && spec.container->port == kResolverPort) ||
         std::ranges::find(spec.ports, kResolverPort, &PublishedPort::target) != spec.ports.end();
}

// A container has one interface for all its networks, so the smallest MTU in the file counts.
int MtuOf(const ServiceSpec& spec) {
  int least = 0;
  for (const NetworkUse& use : spec.networks)
    if (use.mtu != 0 && (least == 0 || use.mtu < least)) least = use.mtu;
  return least != 0 ? least : std::min(FindDefaultRoute().mtu, kUsualMtu);
}

}  // namespace

Result<void> NetworkHost::Impl::TakeFreeRange(std::uint64_t seed) {
  Result<std::vector<UsedSubnet>> used = SubnetsInUse(rules.bridge);
  if (!used) return std::unexpected(used.error());
  // The box may reach other members by its default route.
  for (const CarrierBox& box : boxes)
    if (box.address.ip.IsV4()) used->push_back({{NumberOf(box.address.ip), 32}, true});
  const std::optional<std::uint32_t> first = ChooseRange(*used, seed, options.range);
  if (!first && options.range) {
    return Fail(Reaction::kRetryLater, "container-range " + options.range->ToString() +
                                           " has no /16 that is free on this box: choose another range");
  }
  if (!first) return Fail(Reaction::kRetryLater, "every private range of addresses is in use on this box");
  rules.plan.first = *first;
  return {};
}

// The one of last time, unless something else came to use it while no container ran.
Result<void> NetworkHost::Impl::TakeRange() {
  const fs::path file = options.dir / "range";
  if (const auto kept = IpAddress::Parse(ReadFile(file).value_or(""))) rules.plan.first = NumberOf(*kept);
  // Containers that run keep their addresses.
  const bool in_use = !attached.empty() && if_nametoindex(rules.bridge.c_str()) != 0;
  if (!HasAskedRange() && !in_use) {
    RemoveLink(rules.bridge);
    rules.plan.first = 0;
  }
  for (std::uint64_t tried = 0; tried < kRangeTries; ++tried) {
    const Subnet range = rules.plan.Range();
    if (rules.plan.first != 0) {
      const Result<bool> fresh = MakeBridge(rules.bridge, rules.plan.Gateway(), AddressPlan::kBits);
      if (!fresh) return std::unexpected(fresh.error());
      const Result<std::vector<UsedSubnet>> used = SubnetsInUse(rules.bridge);
      if (!used) return std::unexpected(used.error());
      // Another agent may have taken it at the same moment.
      const bool ours =
          std::ranges::none_of(*used, [&](const UsedSubnet& other) { return other.subnet.Overlaps(range); });
      if (ours || !*fresh)
        return ReplaceFile(file, AddressOf(rules.plan.first).ToString(), 0640, Synced::kYes);
      RemoveLink(rules.bridge);
    }
    if (auto chosen = TakeFreeRange(options.node.Prefix64() + tried * 7); !chosen) return chosen;
  }
  return Fail(Reaction::kRetryLater, "no free address range for containers could be reserved on this box");
}

Result<void> NetworkHost::Impl::Prepare() {
  if (prepared) return {};
  if (geteuid() != 0)
    return Fail(Reaction::kRetryLater, "containers need an agent that runs as root, to set up their network");
  std::error_code error;
  fs::create_directories(options.dir / "replicas", error);
  if (auto taken = TakeRange(); !taken) return taken;
  if (options.outbound_port != 0) rules.proxy = {rules.plan.Gateway(), options.outbound_port};
  // Rules of an earlier agent hold until this one knows who serves where.
  inherited = HasTable(rules.table);
  KeepForwarding();
  if (auto applied = inherited ? Result<void>{} : own_table.Load(rules.table, RenderRules(rules)); !applied)
    return applied;
  (void)KeepFirewall();
  // Version 0.2 gave its containers no way to their neighbours.
  for (const auto& [id, one] : attached) {
    if (one.place != 0 && one.place % kPlacesInQuarter < kFirstClusterPlace && !one.host)
      (void)RouteNeighboursByBox(NamespaceOf(id), rules.plan.Replicas(), rules.plan.Gateway());
  }
  if (resolver.IsOutdated(options.resolver)) WakeResolver();
  prepared = true;
  return {};
}

Result<Attached> NetworkHost::Impl::Place(ReplicaId id, const ServiceSpec& spec, std::uint32_t before) {
  Attached fresh;
  fresh.service = spec.name;
  fresh.mtu = MtuOf(spec);
  if (spec.container) fresh.dns = spec.container->dns;
  if (AnswersQuestions(spec)) fresh.resolver_port = kResolverPortAside;
  if (spec.network_mode.starts_with(kServiceMode)) {
    const std::string other = spec.network_mode.substr(kServiceMode.size());
    const auto found = std::ranges::find_if(attached, [&](const auto& entry) {
      return entry.second.service == other && !entry.second.host && !IsOneOff(entry.first);
    });
    if (found == attached.end())
      return Fail(Reaction::kRetryLater,
                  fmt::format("it uses the network of {}, which does not run on this box yet", other));
    fresh.host = found->first;
    fresh.place = found->second.place;
    fresh.kept = found->second.kept;
    return fresh;
  }
  if (spec.network_mode == "none") return fresh;
  fresh.ipv6 = LeavesByIpv6(spec, BoxHasOnlyIpv6());
  if (!IsOneOff(id) && spec.ipv4_address.empty()) fresh.kept = TakeKept(spec.name);
  if (!IsOneOff(id) && !fresh.HasAddress()) {
    if (auto taken = TakeIdentityAddress(spec, IsClosed(spec), fresh); !taken)
      return std::unexpected(taken.error());
  }
  // Version 0.2 gave out the lower places on every box.
  if (!fresh.HasAddress() && before % kPlacesInQuarter >= kFirstClusterPlace) fresh.place = before;
  if (fresh.HasAddress()) return fresh;
  const Result<std::uint32_t> place = FreePlace(id, IsClosed(spec));
  if (!place) return std::unexpected(place.error());
  fresh.place = *place;
  return fresh;
}

Wire NetworkHost::Impl::WireFor(ReplicaId id, const Attached& fresh, int mtu) const {
  Wire wire;
  wire.netns = NamespaceOf(id);
  wire.bridge = rules.bridge;
  wire.outside = WireOf(id);
  wire.address = AddressIn(fresh);
  wire.bits = fresh.kept.IsUnspecified() ? rules.plan.Replicas().bits : 32;
  wire.gateway = rules.plan.Gateway();
  wire.mtu = mtu;
  wire.routed = std::ranges::binary_search(table.reserved, NumberOf(wire.address));
  return wire;
}

Result<void> NetworkHost::Impl::PlugInWire(ReplicaId id, const Attached& fresh, int mtu) {
  const Wire wire = WireFor(id, fresh, mtu);
  Result<void> done = PlugIn(wire);
  if (done && wire.bits != 32) done = RouteNeighboursByBox(wire.netns, rules.plan.Replicas(), wire.gateway);
  // A box on which IPv6 is turned off runs it without, and KeepIpv6 says so.
  if (!done || !fresh.ipv6 || mtu < kIpv6MtuMin || !fs::exists("/proc/sys/net/ipv6")) return done;
  return PlugInIpv6(wire.netns, Ipv6Of(options.node, wire.address), Ipv6Of(options.node, wire.gateway));
}

Result<void> NetworkHost::Impl::Connect(ReplicaId id, const Attached& fresh, int mtu) {
  const fs::path netns = NamespaceOf(id);
  RemoveLink(WireOf(id));  // sockets that linger keep a namespace and its wire
  RemoveNamespace(netns);  // of a life of the box that ended before its replica did
  if (auto made = MakeNamespace(netns); !made) return made;
  if (!fresh.HasAddress()) return {};
  if (auto plugged = PlugInWire(id, fresh, mtu); !plugged || fresh.resolver_port == kResolverPort)
    return plugged;
  return InNamespaceOf(netns, [&] { return LeadResolverTo(fresh.resolver_port); });
}

Result<void> NetworkHost::Impl::Renumber(ReplicaId id, const ServiceSpec& spec) {
  Attached moved = attached.at(id);
  const Result<std::uint32_t> place = FreePlace(id, IsClosed(spec));
  if (!place) return std::unexpected(place.error());
  RemoveLink(WireOf(id));
  RemoveRoute(rules.bridge, AddressIn(moved));
  moved.place = *place;
  moved.kept = {};
  Result<void> done = PlugInWire(id, moved, MtuOf(spec));
  for (auto& [other, one] : attached) {
    if (other != id && one.host != id) continue;
    one.place = *place;
    one.kept = {};
    if (done) done = KeepAttached(options.dir, other, one);
  }
  if (!done) RemoveNamespace(NamespaceOf(id));  // the next try starts afresh
  clashes_told.erase(id);
  tables.clear();
  Refresh();
  return done;
}

void NetworkHost::Impl::Detach(ReplicaId id) {
  const auto found = attached.find(id);
  if (found == attached.end()) return;
  // Whatever still keeps the namespace must not answer under an address that another replica may get.
  RemoveLink(WireOf(id));
  RemoveNamespace(NamespaceOf(id));
  std::error_code error;
  fs::remove_all(FolderOf(options.dir, id), error);
  const IpAddress left =
      found->second.host || !found->second.HasAddress() ? IpAddress{} : AddressIn(found->second);
  attached.erase(found);
  // Answers to what it sent would still be led to it, also where they come to a published port.
  if (!left.IsUnspecified()) ForgetUdpFlows([&](const UdpFlow& flow) { return flow.from == left; });
  const auto has_it = [&](const auto& other) {
    return !other.second.host && AddressIn(other.second) == left;
  };
  if (!left.IsUnspecified() && std::ranges::none_of(attached, has_it)) RemoveRoute(rules.bridge, left);
  clashes_told.erase(id);
  Refresh();
  WakeResolver();
}

// It is in the box's network, so the address at which it asks tells the resolver who it is.
Result<Attachment> NetworkHost::Impl::AttachProcess(ReplicaId id, const ServiceSpec& spec) {
  if (auto ready = Prepare(); !ready) return std::unexpected(ready.error());
  const std::uint64_t mixed = Mix64(id.value);
  const auto part = [&](int shift) { return static_cast<std::uint8_t>(mixed >> shift & 255); };
  Attached fresh;
  fresh.service = spec.name;
  fresh.asks = IpAddress::V4(127, static_cast<std::uint8_t>(64 + part(0) % 128), part(8), part(16));
  const Attachment attachment{.resolv_conf = FolderOf(options.dir, id) / "resolv.conf"};
  std::error_code error;
  fs::create_directories(FolderOf(options.dir, id), error);
  auto kept = WriteResolvConf(FolderOf(options.dir, id), {}, false, fresh.asks.ToString());
  if (kept) kept = KeepAttached(options.dir, id, fresh);
  if (!kept) return std::unexpected(kept.error());
  attached.insert_or_assign(id, fresh);
  Refresh();
  (void)NameTableOf(spec.name, IsOneOff(id));
  WakeResolver();
  return attachment;
}

NetworkHost::Impl::Impl(NetworkOptions the_options)
    : options(std::move(the_options)), tag(options.node.Short()) {
  options.dir = fs::absolute(options.dir);
  rules.table = "hs_" + tag;
  rules.bridge = "hs-" + tag;
  rules.carrier = rules.bridge + "t";
  lines = ServiceLines(ReadFile(options.dir / "lines").value_or(""));
  // The carrier may be a relay, which this agent learns only when others ask it again.
  const CarrierOrders before = ParseOrders(ReadFile(options.dir / "carrier").value_or(""));
  if (!before.boxes.empty()) relays_until = std::chrono::steady_clock::now() + kRelayLinger;
  calls.Inherit(before);
}

NetworkHost::NetworkHost(NetworkOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
NetworkHost::~NetworkHost() = default;

Result<Attachment> NetworkHost::Attach(ReplicaId id, const ServiceSpec& spec, const std::string& hostname) {
  std::unique_lock lock(impl_->mutex);
  // Whether its service keeps an address is known as soon as the node has the stack, so about now.
  if (CanKeepAddress(spec, 1) && !impl_->attached.contains(id))
    impl_->told_more.wait_for(lock, kTablePatience, [&] { return impl_->FindService(spec.name) != nullptr; });
  const fs::path folder = (spec.network_mode == "host" ? HostFolderOf : FolderOf)(impl_->options.dir, id);
  Attachment attachment{{}, {}, folder / "hosts", folder / "resolv.conf"};
  if (!spec.container) return impl_->AttachProcess(id, spec);
  const ContainerSpec container = spec.container.value_or(ContainerSpec{});
  std::error_code error;
  fs::create_directories(folder, error);
  if (spec.network_mode == "host") {
    attachment.address = IpAddress::V4(127, 0, 0, 1);
    if (auto kept = WriteHostResolvConf(folder, container); !kept) return std::unexpected(kept.error());
    const std::string hosts = RenderHosts(attachment.address, hostname, {}, container, attachment.address);
    if (auto kept = WriteForAll(attachment.hosts, hosts); !kept) return std::unexpected(kept.error());
    return attachment;
  }
  if (auto ready = impl_->Prepare(); !ready) return std::unexpected(ready.error());
  auto known = impl_->attached.find(id);
  const bool lost = std::ranges::any_of(impl_->addresses.lost, [&](const AddressClash& clash) {
    return clash.replica.id == id && clash.replica.address != spec.identity.address;
  });
  const std::uint32_t place = known == impl_->attached.end() || lost ? 0 : known->second.place;
  // A namespace goes with the box's power, and with the replica that it belongs to.
  if (known != impl_->attached.end() &&
      !IsNamespace(impl_->NamespaceOf(known->second.host ? known->second.host : id))) {
    impl_->attached.erase(known);
    known = impl_->attached.end();
  }
  if (known == impl_->attached.end()) {
    const Result<Attached> fresh = impl_->Place(id, spec, place);
    if (!fresh) return std::unexpected(fresh.error());
    if (!fresh->host) {
      if (auto connected = impl_->Connect(id, *fresh, fresh->mtu); !connected) {
        RemoveNamespace(impl_->NamespaceOf(id));
        return std::unexpected(connected.error());
      }
    }
    if (auto kept = KeepAttached(impl_->options.dir, id, *fresh); !kept) return std::unexpected(kept.error());
    known = impl_->attached.emplace(id, *fresh).first;
    if (fresh->ipv6) impl_->KeepIpv6();
    if (fresh->ipv6 || !spec.ipv4_address.empty()) impl_->TellTroubles();
    impl_->Refresh();
    impl_->WakeResolver();
  } else if (lost) {
    if (auto moved = impl_->Renumber(id, spec); !moved) return std::unexpected(moved.error());
  }
  const Attached& attached = known->second;
  if (attached.HasAddress()) attachment.address = impl_->AddressIn(attached);
  attachment.netns = impl_->NamespaceOf(attached.host ? attached.host : id);
  // For a one-off command the service's name means the replicas.
  const std::vector<std::string> own_names = IsOneOff(id) ? std::vector<std::string>{} : OwnNames(spec);
  const std::string hosts =
      RenderHosts(attachment.address, hostname, own_names, container, impl_->rules.plan.Gateway());
  auto kept = WriteForAll(attachment.hosts, hosts);
  if (kept) kept = WriteResolvConf(folder, container, IsClosed(spec), kResolverAddress);
  if (!kept) return std::unexpected(kept.error());
  return attachment;
}

void NetworkHost::Detach(ReplicaId id) {
  const std::lock_guard lock(impl_->mutex);
  impl_->Detach(id);
  std::error_code error;
  fs::remove_all(HostFolderOf(impl_->options.dir, id), error);
}

void NetworkHost::Scan(const std::set<ReplicaId>& living) {
  const std::lock_guard lock(impl_->mutex);
  impl_->attached = ReadAttached(impl_->options.dir);
  std::vector<ReplicaId> gone;
  for (const auto& [id, attached] : impl_->attached)
    if (!living.contains(id)) gone.push_back(id);
  for (const ReplicaId id : gone) impl_->Detach(id);
  RemoveHostFolders(impl_->options.dir, living);
}

}  // namespace hs
