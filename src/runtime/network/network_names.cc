// Names of services, on this box: their addresses, who may use them, and what the resolver reads.
#include <fmt/format.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <cstring>
#include <iterator>
#include <utility>

#include "core/engines/names.h"
#include "core/engines/peers.h"
#include "runtime/network/forwarding.h"
#include "runtime/network/network_impl.h"
#include "runtime/network/resolv_files.h"
#include "runtime/os/fd.h"
#include "runtime/os/run.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

constexpr timeval kResolverPatience{1, 0};
constexpr int kResolverEndMaxMs = 1000;

// Returns when the resolver has looked for changes. False: there is none.
bool KnockAt(const std::string& path) {
  sockaddr_un address{};
  if (path.size() >= sizeof address.sun_path) return false;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path.c_str(), path.size());
  const Fd opened(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  setsockopt(opened.get(), SOL_SOCKET, SO_RCVTIMEO, &kResolverPatience, sizeof kResolverPatience);
  if (connect(opened.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0) return false;
  char none = 0;
  (void)recv(opened.get(), &none, 1, 0);
  return true;
}

// What is in one and not in the other.
template <typename Set, typename ToElement>
std::vector<SetElement> Beyond(const Set& more, const Set& less, const ToElement& to_element) {
  std::vector<typename Set::value_type> beyond;
  std::ranges::set_difference(more, less, std::back_inserter(beyond));
  std::vector<SetElement> elements;
  for (const auto& one : beyond) elements.push_back(to_element(one));
  return elements;
}

SetElement PairOf(const Reach& pair) { return {pair.first, pair.second}; }

template <typename Set, typename ToElement>
bool Change(const std::string& table, const std::string& name, const Set& have, const Set& want,
            const ToElement& to_element) {
  return ChangeSet(table, name, Beyond(have, want, to_element), false) &&
         ChangeSet(table, name, Beyond(want, have, to_element), true);
}

bool Serves(const DoorServer& server) { return server.state == ServerState::kReady; }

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

// UDP has no connections that a proxy could pass on: it goes straight to a replica of this box, and what was published
// goes on to a box with a replica where this one has none.
void AddService(const DoorService& service, const IpAddress& address, const IpAddress& kept, Rules& rules) {
  if (std::ranges::any_of(service.servers, Serves)) {
    rules.serving.insert(address);
    if (!kept.IsUnspecified()) rules.serving.insert(kept);
  }
  const auto here = std::ranges::find_if(service.local, Serves);
  if (!service.any_port) return;
  const auto there = std::ranges::find_if(service.servers, [&](const DoorServer& server) {
    return server.tls && Serves(server) && server.address.ip.IsV4() && !server.address.ip.IsLoopback();
  });
  if (here != service.local.end()) rules.datagrams.emplace(address, here->address.ip);
  for (const PublishedPort& port : service.ports) {
    const Result<IpAddress> at = IpAddress::Parse(port.address.empty() ? "0.0.0.0" : port.address);
    if (!port.udp || !at || !at->IsV4()) continue;
    if (here != service.local.end()) {
      rules.udp.push_back({{*at, port.port}, {here->address.ip, port.target}});
    } else if (there != service.servers.end() && at->IsUnspecified() && !port.on_host) {
      rules.udp.push_back({{*at, port.port}, {there->address.ip, port.port}, true});
    }
  }
}

}  // namespace

IpAddress NetworkHost::Impl::AddressOfService(const std::string& service) const {
  return AddressOf(rules.plan.Services().first + lines.Of(service));
}

const std::set<std::string>& NetworkHost::Impl::BookOf(const std::string& service) {
  const auto [book, fresh] = books.try_emplace(service);
  const auto caller = std::ranges::find(table.services, service, &DoorService::name);
  if (!fresh || caller == table.services.end()) return book->second;
  std::string text;
  for (const auto& [name, services] : NamesFor(table, *caller)) {
    std::string addresses;
    for (const std::string& called : services)
      if (lines.Of(called) != 0) addresses += " " + AddressFor(*caller, called).ToString();
    if (!addresses.empty()) text += name + addresses + '\n';
    book->second.insert(services.begin(), services.end());
  }
  const fs::path path = options.dir / "names" / service;
  if (ReadFile(path).value_or("") != text) (void)WriteFile(path, text, false);
  return book->second;
}

void NetworkHost::Impl::RefreshRules() {
  if (!prepared || !told) return;
  std::set<Reach> reach;
  std::set<Reach> open_to;
  for (const auto& [id, replica] : attached) {
    const std::set<std::string>& book = BookOf(replica.service);  // also where no rule follows from it
    if (!replica.HasAddress() || replica.host) continue;
    const DoorService* const caller = FindService(replica.service);
    for (const std::string& name : book) {
      const DoorService* const service = FindService(name);
      if (lines.Of(name) == 0 || service == nullptr) continue;
      const bool early = open.contains(name) && IsOpenToPeers(*service) && caller != nullptr &&
                         (caller == service || ArePeers(*caller, *service));
      for (const IpAddress& address : {AddressOfService(name), KeptBy(*service)}) {
        if (address.IsUnspecified()) continue;
        reach.emplace(AddressIn(replica), address);
        if (early) open_to.emplace(AddressIn(replica), address);
      }
    }
  }
  const Rules before = rules;
  rules.reach = std::move(reach);
  rules.peers = std::move(open_to);
  rules.direct = DirectPairs();
  rules.former = Former();
  rules.serving.clear();
  rules.udp.clear();
  rules.datagrams.clear();
  for (const DoorService& service : table.services)
    if (lines.Of(service.name) != 0 && open.contains(service.name))
      AddService(service, AddressOfService(service.name), KeptBy(service), rules);
  rules.closed_udp.clear();
  for (const PublishedUdp& port : rules.udp)
    std::ranges::copy(box_firewall.ClosedUdp(port.at.port), std::back_inserter(rules.closed_udp));
  if (rules == before && rules_known) return;
  Rules only_sets = before;
  only_sets.reach = rules.reach;
  only_sets.peers = rules.peers;
  only_sets.direct = rules.direct;
  only_sets.serving = rules.serving;
  const bool changed = rules_known && only_sets == rules &&
                       Change(rules.table, "reach", before.reach, rules.reach, PairOf) &&
                       Change(rules.table, "peers", before.peers, rules.peers, PairOf) &&
                       Change(rules.table, "direct", before.direct, rules.direct, PairOf) &&
                       Change(rules.table, "serving", before.serving, rules.serving,
                              [](const IpAddress& address) { return SetElement{address}; });
  // Somebody may have removed them. Where that fails, Repair() tries again.
  rules_known = changed || ApplyRules(rules).has_value();
}

// After an upgrade the resolver of the earlier version runs on, from a file that is gone or lies in another folder.
void NetworkHost::Impl::ReplaceOldResolver() {
  const pid_t pid = std::atoi(ReadFile(options.dir / "resolver.lock").value_or("0").c_str());
  const Fd process(static_cast<int>(syscall(SYS_pidfd_open, pid, 0)));
  const std::string words = ReadFile(fmt::format("/proc/{}/cmdline", pid)).value_or("");
  if (pid <= 0 || !words.ends_with(NamespacePrefix() + '\0')) return;  // another process has its number
  std::error_code error;
  if (!fs::exists(options.resolver, error) ||
      fs::equivalent(fmt::format("/proc/{}/exe", pid), options.resolver, error))
    return;
  kill(pid, SIGKILL);
  pollfd ended{process.get(), POLLIN, 0};
  poll(&ended, 1, kResolverEndMaxMs);
  WakeResolver();
}

void NetworkHost::Impl::WakeResolver() {
  if (options.resolver.empty() || KnockAt(options.dir / "dns.sock")) return;
  (void)Run({options.resolver, options.dir.string(), NamespacePrefix()});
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
    (void)WriteFile(impl_->options.dir / "lines", impl_->lines.Text(), false);
  impl_->table = table;
  impl_->books.clear();
  impl_->told_more.notify_all();
  // An agent without root runs no containers; it still passes on what others ask its processes.
  const Result<void> ready = geteuid() == 0 ? impl_->Prepare() : Result<void>{};
  if (!ready) problem = ready.error().message;
  if (!std::exchange(impl_->told, true) && impl_->inherited) impl_->open = services;
  if (impl_->prepared) {
    named.gateway = impl_->rules.plan.Gateway();
    if (impl_->InstructCarrier()) impl_->WakeResolver();
    (void)impl_->ReadPaths();
    impl_->AwaitPaths();
  }
  impl_->RefreshRules();
  for (const DoorService& service : table.services) {
    NamedService one{service.name, impl_->lines.Of(service.name)};
    if (one.line == 0) continue;
    if (impl_->prepared) one.address = impl_->AddressOfService(service.name);
    one.any_port = service.any_port;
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
  fs::remove_all(impl_->options.dir / "replicas", error);
  RemoveHostFolders(impl_->options.dir, {});
  (void)KnockAt(impl_->options.dir / "dns.sock");  // it ends without that folder
  // Also what an earlier agent made.
  const bool made = if_nametoindex(impl_->rules.bridge.c_str()) != 0 || HasTable(impl_->rules.table);
  if (!impl_->prepared && !made) return;
  impl_->box_firewall.Remove(impl_->NetForFirewall());
  RemoveLink(impl_->rules.bridge);
  StopForwarding();
  RemoveRules(impl_->rules.table);  // last: it restricts forwarding
  impl_->prepared = false;
}

void NetworkHost::Repair() {
  const std::lock_guard lock(impl_->mutex);
  FollowBoxResolvConf(impl_->options.dir);
  for (const auto& [id, replica] : impl_->attached)
    if (!replica.asks.IsUnspecified()) RestoreResolvConfMount(impl_->options.dir, id);
  if (!impl_->prepared) return;
  if (!impl_->attached.empty()) impl_->WakeResolver();  // or start it, should it have ended
  if (impl_->ReadPaths()) impl_->RefreshRules();
  if (!HasTable(impl_->rules.table)) impl_->rules_known = false;
  impl_->KeepForwarding();
  if (impl_->told && !impl_->rules_known) impl_->rules_known = ApplyRules(impl_->rules).has_value();
  if (impl_->KeepFirewall()) impl_->RefreshRules();
}

}  // namespace hs
