// Published ports that do not pass the proxy: UDP, and TCP with `mode: host`.
#include <algorithm>
#include <iterator>

#include "runtime/door/rendered.h"
#include "runtime/network/ipv6.h"
#include "runtime/network/network_impl.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// Another box with a replica that serves, and to which datagrams go directly; null: there is none.
const DoorServer* BoxWithReplica(const DoorService& service, bool only_ipv4) {
  const auto found = std::ranges::find_if(service.servers, [&](const DoorServer& server) {
    return server.tls && Serves(server) && !server.address.ip.IsLoopback() &&
           (!only_ipv4 || server.address.ip.IsV4());
  });
  return found == service.servers.end() ? nullptr : &*found;
}

// A replica of this box, or else the same port of a box with one. None: there is neither.
PublishedUdp LeadUdp(const DoorService& service, const PublishedPort& port, const IpAddress& at) {
  const auto here = std::ranges::find_if(service.local, Serves);
  if (here != service.local.end()) return {{at, port.port}, {here->address.ip, port.target}};
  const DoorServer* const there = BoxWithReplica(service, at.IsV4());
  if (there == nullptr || !at.IsUnspecified() || port.on_host) return {};
  return {{at, port.port}, {there->address.ip, port.port}, true};
}

// The published UDP ports of one family.
std::vector<PublishedUdp> UdpPortsOf(const DoorService& service, bool ipv4) {
  std::vector<PublishedUdp> found;
  for (const PublishedPort& port : service.ports) {
    if (!service.any_port || !port.udp) continue;
    const Result<IpAddress> at = IpAddress::Parse(!port.address.empty() ? port.address
                                                  : ipv4                ? "0.0.0.0"
                                                                        : "::");
    if (!at || at->IsV4() != ipv4) continue;
    if (const PublishedUdp led = LeadUdp(service, port, *at); led.to) found.push_back(led);
  }
  return found;
}

}  // namespace

// Only a port that the proxy holds is translated, so that no other program loses its own. The proxy takes what the kernel
// does not translate.
void NetworkHost::Impl::PublishHostPorts(const DoorService& service) {
  std::optional<std::set<Endpoint>> held;
  for (const PublishedPort& port : service.ports) {
    if (!service.any_port || !port.on_host || port.udp || port.http || port.header || port.target == 0)
      continue;
    const Result<IpAddress> ip = port.address.empty() ? options.published_at : IpAddress::Parse(port.address);
    if (!ip || ip->IsLoopback() || (!ip->IsV4() && !(port.address.empty() && ip->IsUnspecified()))) continue;
    HostPort led{{ip->IsV4() ? *ip : IpAddress::V4(0, 0, 0, 0), port.port}, {}};
    for (const DoorServer& server : service.local)
      if (Serves(server) && !server.address.ip.IsLoopback())
        led.to.push_back({server.address.ip, port.target});
    if (led.to.empty()) continue;
    if (!held) held = BindsOf(ReadFile(options.proxy_config).value_or(""));
    awaits_ports = awaits_ports || !held->contains(led.at);
    if (!held->contains(led.at)) continue;
    rules.host_ports.push_back(std::move(led));
    std::ranges::copy(box_firewall.GuardedTcp(port.port), std::back_inserter(rules.guarded_tcp));
  }
}

void NetworkHost::Impl::PublishPorts() {
  rules.udp.clear();
  rules.closed_udp.clear();
  rules.host_ports.clear();
  rules.guarded_tcp.clear();
  awaits_ports = false;
  for (const DoorService& service : table.services) {
    if (lines.Of(service.name) == 0 || !open.contains(service.name)) continue;
    std::ranges::copy(UdpPortsOf(service, true), std::back_inserter(rules.udp));
    PublishHostPorts(service);
  }
  for (const PublishedUdp& port : rules.udp)
    std::ranges::copy(box_firewall.ClosedUdp(port.at.port), std::back_inserter(rules.closed_udp));
}

std::map<Endpoint, Endpoint> NetworkHost::Impl::Ipv6UdpPorts() const {
  std::map<Endpoint, Endpoint> ports;
  for (const DoorService& service : table.services) {
    for (const PublishedUdp& port : UdpPortsOf(service, false)) {
      // With `network_mode: host` the container listens itself.
      if (!port.to.ip.IsLoopback()) ports.emplace(port.at, port.to);
    }
  }
  if (!ports.empty() && !BoxHasIpv6())
    std::erase_if(ports, [](const auto& port) { return !port.first.ip.IsLoopback(); });
  return ports;
}

}  // namespace hs
