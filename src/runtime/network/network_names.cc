// Names of services, on this box: their addresses, who may use them, and what the resolver reads.
#include <net/if.h>
#include <poll.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/network/kept_addresses.h"
#include "core/network/names.h"
#include "core/network/peers.h"
#include "runtime/network/container_routes.h"
#include "runtime/network/flows.h"
#include "runtime/network/forwarding.h"
#include "runtime/network/network_impl.h"
#include "runtime/network/resolv_files.h"
#include "runtime/network/resolver/tables.h"
#include "runtime/network/stale_flows.h"
#include "runtime/os/fd.h"
#include "runtime/os/files.h"
#include "runtime/os/unix_socket.h"
#include "runtime/process/one_off_id.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr int kResolverPatienceMs = 1000;

std::vector<DoorServer> OpenOnes(std::vector<DoorServer> servers) {
  for (DoorServer& server : servers) {
    if (!IsStarting(server)) continue;
    server.weight = 1;
    server.state = ServerState::kReady;
  }
  return servers;
}

// Nobody serves them yet. Callers with the same image may be members of the same cluster, for which they wait.
bool IsOpenToPeers(const DoorService& service) {
  return std::ranges::none_of(service.servers, Serves) && std::ranges::any_of(service.servers, IsStarting);
}

}  // namespace

const DoorService* NetworkHost::Impl::FindService(const std::string& name) const {
  const auto found = std::ranges::lower_bound(table.services, name, {}, &DoorService::name);
  return found != table.services.end() && found->name == name ? &*found : nullptr;
}

IpAddress NetworkHost::Impl::AddressOfService(const std::string& service) const {
  return AddressOf(rules.plan.Services().first + lines.Of(service));
}

// Replicas whose addresses are not reached from here are behind the service's own.
std::string NetworkHost::Impl::AddressesOfName(const DoorService& caller, const std::string& name,
                                               const DoorService& called, bool by_address) const {
  const std::string whole = " " + AddressFor(caller, called.name).ToString();
  const bool among_members = IsClusterMember(called) && KeptNumberOf(called) == 0 && ArePeers(caller, called);
  if (!by_address || !(among_members || NamesReplicas(called, name))) return whole;
  const ReplicaList list =
      ListReplicas(addresses, called, &caller == &called || ArePeers(caller, called), paths.silent);
  // A region whose controller has version 0.2 tells no addresses.
  const bool untold = list.addresses.empty() && std::ranges::any_of(called.servers, Serves);
  std::string text = list.partial || untold ? whole : "";
  for (const std::uint32_t address : list.addresses) text += " " + AddressOf(address).ToString();
  return text;
}

const std::set<std::string>& NetworkHost::Impl::NameTableOf(const std::string& service, bool one_off) {
  const std::string file = one_off ? service + dns::kOneOffNames : service;
  const auto [tracker, fresh] = tables.try_emplace(file);
  const DoorService* const caller = FindService(service);
  if (!fresh || caller == nullptr) return tracker->second;
  const bool by_address =
      caller->any_port && !one_off && std::ranges::none_of(addresses.lost, [&](const AddressClash& clash) {
        return clash.replica.service == service;
      });
  std::string text;
  for (const auto& [name, services] : NamesFor(table, *caller)) {
    std::optional<std::string> found;
    for (const std::string& one : services) {
      const DoorService* const called = FindService(one);
      if (lines.Of(one) != 0 && called != nullptr)
        found = found.value_or("") + AddressesOfName(*caller, name, *called, by_address);
    }
    if (found) text += name + (found->empty() ? " " : *found) + '\n';
    tracker->second.insert(services.begin(), services.end());
  }
  const fs::path path = options.dir / "names" / file;
  if (ReadFile(path).value_or("") != text) (void)ReplaceFile(path, text, 0640);
  return tracker->second;
}

void NetworkHost::Impl::FindCallers() {
  rules.reach.clear();
  rules.peers.clear();
  for (const auto& [id, replica] : attached) {
    const std::set<std::string>& tracker =
        NameTableOf(replica.service, IsOneOff(id));  // also where no rule follows from it
    if (!replica.HasAddress() || replica.host) continue;
    const DoorService* const caller = FindService(replica.service);
    for (const std::string& name : tracker) {
      const DoorService* const service = FindService(name);
      if (lines.Of(name) == 0 || service == nullptr) continue;
      const bool early = open.contains(name) && IsOpenToPeers(*service) && caller != nullptr &&
                         (caller == service || ArePeers(*caller, *service));
      for (const IpAddress& address : {AddressOfService(name), KeptBy(*service)}) {
        if (address.IsUnspecified()) continue;
        rules.reach.emplace(AddressIn(replica), address);
        if (early) rules.peers.emplace(AddressIn(replica), address);
      }
    }
  }
}

// UDP has no connections that a proxy could pass on. It goes straight to one replica, of this box where there is one.
void NetworkHost::Impl::FindServers() {
  rules.serving.clear();
  rules.datagrams.clear();
  const std::map<IpAddress, IpAddress> before = std::exchange(rules.far_datagrams, {});
  for (const DoorService& service : table.services) {
    if (lines.Of(service.name) == 0 || !open.contains(service.name)) continue;
    const IpAddress address = AddressOfService(service.name);
    if (service.holds || std::ranges::any_of(service.servers, Serves)) {
      rules.serving.insert(address);
      if (!KeptBy(service).IsUnspecified()) rules.serving.insert(KeptBy(service));
    }
    if (!service.any_port) continue;
    if (const auto here = std::ranges::find_if(service.local, Serves); here != service.local.end()) {
      rules.datagrams.emplace(address, here->address.ip);
      continue;
    }
    const std::vector<std::uint32_t> far = ListReplicas(addresses, service, false, paths.silent).addresses;
    if (far.empty()) continue;
    const auto last = before.find(address);
    const bool stays = last != before.end() && std::ranges::binary_search(far, NumberOf(last->second));
    rules.far_datagrams.emplace(address,
                                stays ? last->second : AddressOf(far[options.node.Prefix64() % far.size()]));
  }
}

void NetworkHost::Impl::RefreshRules() {
  if (!prepared || !told) return;
  const Rules before = rules;
  FindCallers();
  FindServers();
  RefreshPortChecks();
  PublishPorts();
  rules.direct = DirectPairs();
  rules.former = Former();
  rules.networks = addresses.networks;
  rules.far.clear();
  for (const auto& [address, where] : addresses.far) rules.far.insert(rules.far.end(), address);
  AddIdentityRules();
  rules.keeps =
      std::ranges::any_of(table.services, KeptNumberOf) ||
      std::ranges::any_of(attached, [](const auto& one) { return IsKeptAddress(NumberOf(one.second.kept)); });
  if (rules != before || !rules_known) ReplaceRules(before);
  calls.Follow(SceneOfCalls());
}

void NetworkHost::Impl::ReplaceRules(const Rules& before) {
  const bool changed = rules_known && ChangeElements(own_table, before, rules);
  const bool were_known = changed || (rules_known && own_table.IsIntact());
  // Another program may have removed them. If the load fails, Repair() tries again.
  rules_known = changed || own_table.Load(rules.table, RenderRules(rules)).has_value();
  if (!were_known || !LeadDatagramsAlike(before, rules)) ForgetStaleUdpFlows(before, rules);
  if (were_known || !rules_known || addresses.here.empty()) return;
  ForgetUntranslatedCalls(rules);
  SkipWindowChecks([&](const CallFlow& flow) {
    return addresses.here.contains(NumberOf(flow.caller.ip)) ||
           addresses.here.contains(NumberOf(flow.server.ip));
  });
}

HelperState NetworkHost::Impl::KnockAtResolver() const {
  const Fd socket = ConnectUnix(options.dir / "dns.sock", SOCK_NONBLOCK);
  if (!socket) return errno == EAGAIN ? HelperState::kSilent : HelperState::kAbsent;
  pollfd closed{socket.get(), POLLIN, 0};
  return poll(&closed, 1, kResolverPatienceMs) > 0 ? HelperState::kServing : HelperState::kSilent;
}

void NetworkHost::Impl::WakeResolver() {
  if (options.resolver.empty()) return;
  const bool unfit =
      (std::exchange(resolver_fails, false) && resolver.Pid() != 0) || resolver.IsOutdated(options.resolver);
  const HelperState seen = unfit ? HelperState::kUnfit : KnockAtResolver();
  if (!resolver.Look(seen).start) return;
  (void)resolver.StartDaemon({{options.resolver, options.dir, NamespacePrefix()}, OwnEnvironment()});
}

NamesTable NetworkHost::Name(const DoorTable& table, std::string& problem) {
  const std::lock_guard lock(impl_->mutex);
  NamesTable named;
  named.refused = table.refused;
  std::set<std::string> services;
  for (const DoorService& service : table.services)
    if (!service.networks.empty()) services.insert(service.name);
  if (services.empty() && impl_->attached.empty() && !impl_->prepared) return named;

  std::error_code error;
  fs::create_directories(impl_->options.dir / "names", error);
  std::set<ReplicaId> here;
  for (const auto& [id, replica] : impl_->attached) here.insert(id);
  if (impl_->lines.Update(services, here))
    (void)ReplaceFile(impl_->options.dir / "lines", impl_->lines.Text(), 0640);
  impl_->table = table;
  impl_->calls.SetProxyLags(true);
  impl_->tables.clear();
  impl_->told_more.notify_all();
  // An agent without root runs no containers; it still passes on what others ask its processes.
  const Result<void> ready = geteuid() == 0 ? impl_->Prepare() : Result<void>{};
  if (!ready) problem = ready.error().message;
  if (!std::exchange(impl_->told, true) && impl_->inherited) impl_->open = services;
  if (impl_->prepared) named.gateway = impl_->rules.plan.Gateway();
  impl_->Refresh();
  if (problem.empty() && !impl_->addresses.lost.empty())
    problem = impl_->ClashText(impl_->addresses.lost.front());
  for (const DoorService& service : table.services) {
    NamedService one{service.name, impl_->lines.Of(service.name)};
    if (one.line == 0) continue;
    if (impl_->prepared) one.address = impl_->AddressOfService(service.name);
    one.any_port = service.any_port;
    one.may_sleep = service.may_sleep;
    one.holds = service.holds;
    one.inner_ports = service.inner_ports;
    // Replicas that start are among them: their callers are sorted out before the proxy.
    one.local = OpenOnes(service.local);
    one.servers = OpenOnes(service.servers);
    std::ranges::copy_if(service.ports, std::back_inserter(one.ports), [&](const PublishedPort& port) {
      return service.any_port && !port.http && !port.udp;
    });
    named.services.push_back(one);
    one.address = impl_->prepared ? KeptBy(service) : IpAddress{};
    one.ports.clear();
    if (!one.address.IsUnspecified()) named.services.push_back(std::move(one));  // the same line once more
  }
  return named;
}

void NetworkHost::Open(const std::set<std::string>& services) {
  const std::lock_guard lock(impl_->mutex);
  impl_->open = services;
  impl_->RefreshRules();
}

void NetworkHost::Clear() {
  const std::lock_guard lock(impl_->mutex);
  while (!impl_->attached.empty()) impl_->Detach(impl_->attached.begin()->first);
  std::error_code error;
  impl_->told = false;
  fs::remove(impl_->options.dir / "carrier", error);
  fs::remove_all(impl_->options.dir / "replicas", error);
  RemoveHostFolders(impl_->options.dir, {});
  (void)impl_->KnockAtResolver();  // it ends without that folder
  impl_->resolver.Reset();
  // Also what an earlier agent made.
  const bool made = if_nametoindex(impl_->rules.bridge.c_str()) != 0 || HasTable(impl_->rules.table);
  if (!impl_->prepared && !made) return;
  impl_->calls.Remove(impl_->options.node, impl_->rules);
  impl_->box_firewall.Remove(impl_->NetForFirewall());
  (void)RouteFromBridge(impl_->rules.bridge, RouteTableOf(impl_->options.node), false);
  impl_->port_checker.reset();
  RemoveRules(impl_->PortCheckTable());
  impl_->ipv6.Remove(impl_->rules.table);
  RemoveLink(impl_->rules.bridge);
  ResetFilter::Remove(impl_->rules);
  StopForwarding();
  RemoveRules(impl_->rules.table);  // last: it restricts forwarding
  impl_->prepared = false;
}

}  // namespace hs
