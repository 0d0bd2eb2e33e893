#include "runtime/network/call_routes.h"

#include <arpa/inet.h>
#include <linux/fib_rules.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <cerrno>

#include "runtime/network/call_rules.h"
#include "runtime/network/carrier/files.h"
#include "runtime/network/netlink.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

constexpr std::uint32_t kCallRulePriority = 105;  // after the rule for addresses on other boxes

NetlinkMessage CallRoutingRule(bool add, const std::string& interface, std::uint8_t action,
                               std::uint8_t tos) {
  fib_rule_hdr header{};
  header.family = AF_INET;
  header.action = action;
  header.tos = tos;
  NetlinkMessage rule(add ? RTM_NEWRULE : RTM_DELRULE,
                      add ? NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL : NLM_F_ACK, header);
  rule.PutText(FRA_IIFNAME, interface).PutNumber(FRA_PRIORITY, kCallRulePriority);
  return rule;
}

}  // namespace

std::uint32_t CallRouteTableOf(NodeId node) { return RouteTableOf(node) + (1U << 24); }

Result<CallPort> FindCallPort(const std::string& wire, const std::string& netns) {
  CallPort port{if_nametoindex(wire.c_str())};
  if (port.index == 0) return SystemError(wire);
  const Result<void> read = InNamespaceOf(netns, [&]() -> Result<void> {
    const Fd any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ifreq request{};
    std::string_view("eth0").copy(request.ifr_name, IF_NAMESIZE - 1);
    if (ioctl(any.get(), SIOCGIFHWADDR, &request) != 0) return SystemError("eth0 in " + netns);
    std::memcpy(port.hardware.data(), request.ifr_hwaddr.sa_data, port.hardware.size());
    return {};
  });
  if (!read) return std::unexpected(read.error());
  return port;
}

Result<void> RouteCallsTo(NodeId node, std::uint32_t address, const CallPort& port) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  constexpr std::uint16_t kFlags = NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE;
  // ARP cannot find the container, because the bridge would receive the reply.
  ndmsg entry{};
  entry.ndm_family = AF_INET;
  entry.ndm_ifindex = static_cast<int>(port.index);
  entry.ndm_state = NUD_PERMANENT;
  NetlinkMessage neighbour(RTM_NEWNEIGH, kFlags, entry);
  neighbour.PutNumber(NDA_DST, htonl(address)).Put(NDA_LLADDR, port.hardware.data(), port.hardware.size());
  const rtmsg header{AF_INET, 32, 0, 0, 0, kCarrierRouteProtocol, RT_SCOPE_LINK, RTN_UNICAST, 0};
  NetlinkMessage route(RTM_NEWROUTE, kFlags, header);
  route.PutNumber(RTA_DST, htonl(address)).PutNumber(RTA_OIF, port.index);
  route.PutNumber(RTA_TABLE, CallRouteTableOf(node));
  return kernel->DoAll({neighbour, route}, "cannot add the route for direct connections to a container");
}

Result<void> SetCallRoutingRules(NodeId node, const Rules& rules, bool add) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  NetlinkMessage marked = CallRoutingRule(add, rules.bridge, FR_ACT_TO_TBL, 0);
  marked.PutNumber(FRA_FWMARK, kCallMark).PutNumber(FRA_TABLE, CallRouteTableOf(node));
  for (const NetlinkMessage& rule :
       {marked, CallRoutingRule(add, rules.carrier, FR_ACT_BLACKHOLE, kCallDscp << 2)}) {
    int code = 0;
    Result<void> done =
        kernel->Do(rule, "cannot change the routing rule for direct connections between services", &code);
    if (!done && code != (add ? EEXIST : ENOENT)) return done;
  }
  return {};
}

}  // namespace hs
