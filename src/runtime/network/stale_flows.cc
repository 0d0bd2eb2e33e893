#include "runtime/network/stale_flows.h"

#include <arpa/inet.h>
#include <ifaddrs.h>

#include <algorithm>
#include <cstring>

namespace hs {
namespace {

// Null: it is not sent to a published port.
const PublishedUdp* PortAskedBy(const UdpFlow& flow, const std::set<IpAddress>& own, const Rules& rules) {
  const auto found = std::ranges::find_if(rules.udp, [&](const PublishedUdp& port) {
    return port.at.port == flow.asked.port &&
           (port.at.ip.IsUnspecified() ? own.contains(flow.asked.ip) : port.at.ip == flow.asked.ip);
  });
  return found == rules.udp.end() ? nullptr : &*found;
}

std::set<IpAddress> Ipv4AddressesOfBox() {
  std::set<IpAddress> own;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return own;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET) continue;
    sockaddr_in address{};
    std::memcpy(&address, one->ifa_addr, sizeof address);
    own.insert(AddressOf(ntohl(address.sin_addr.s_addr)));
  }
  freeifaddrs(all);
  return own;
}

}  // namespace

bool LeadDatagramsAlike(const Rules& a, const Rules& b) {
  return a.udp == b.udp && a.datagrams == b.datagrams && a.far_datagrams == b.far_datagrams;
}

bool IsStale(const UdpFlow& flow, const std::set<IpAddress>& own, const Rules& before, const Rules& rules) {
  if (const PublishedUdp* const port = PortAskedBy(flow, own, rules)) return flow.answers != port->to;
  if (PortAskedBy(flow, own, before) != nullptr) return true;
  if (!rules.plan.Services().Overlaps({NumberOf(flow.asked.ip), 32})) return false;
  for (const auto* map : {&rules.datagrams, &rules.far_datagrams})
    if (const auto led = map->find(flow.asked.ip); led != map->end()) return flow.answers.ip != led->second;
  return true;
}

void ForgetStaleUdpFlows(const Rules& before, const Rules& rules) {
  const std::set<IpAddress> own = Ipv4AddressesOfBox();
  ForgetUdpFlows([&](const UdpFlow& flow) { return IsStale(flow, own, before, rules); });
}

void ForgetUntranslatedCalls(const Rules& rules) {
  std::vector<CallFlow> flows = ListCallFlows(0, 0).value_or(std::vector<CallFlow>{});
  std::erase_if(flows, [&](const CallFlow& flow) {
    return flow.server != flow.asked || !rules.plan.Services().Overlaps({NumberOf(flow.asked.ip)});
  });
  ForgetCallFlows(flows);
}

}  // namespace hs
