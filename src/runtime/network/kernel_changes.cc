#include "runtime/network/kernel_changes.h"

#include <linux/fib_rules.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <net/if.h>

#include "runtime/network/call_routes.h"
#include "runtime/network/netlink.h"
#include "runtime/network/wires.h"

namespace hs {

Fd SubscribeToTableChanges() { return SubscribeToNetlink(NETLINK_NETFILTER, 1U << (NFNLGRP_NFTABLES - 1)); }

Fd SubscribeToRouteChanges() {
  return SubscribeToNetlink(NETLINK_ROUTE, RTMGRP_LINK | RTMGRP_IPV4_ROUTE | RTMGRP_IPV4_RULE);
}

// The agent changes elements many times a second, so those are left to the timer.
void ReadTableChanges(int socket, NodeId node, KernelChanges& changes) {
  const std::string tag = node.Short();
  const bool whole = ReadNotifications(socket, [&](const nlmsghdr& message) {
    const int type = NFNL_MSG_TYPE(message.nlmsg_type);
    if (type == NFT_MSG_NEWGEN || type == NFT_MSG_NEWSETELEM || type == NFT_MSG_DELSETELEM) return;
    if (AttributesOf(message, sizeof(nfgenmsg))[NFTA_TABLE_NAME].contains(tag)) changes.urgent = true;
  });
  if (!whole) changes.urgent = true;
}

// The removal of an address also removes its local route.
void ReadRouteChanges(int socket, NodeId node, KernelChanges& changes) {
  const std::string bridge = "hs-" + node.Short();
  const unsigned index = if_nametoindex(bridge.c_str());
  const bool whole = ReadNotifications(socket, [&](const nlmsghdr& message) {
    const int type = message.nlmsg_type;
    if (type == RTM_DELRULE) {
      if (AttributesOf(message, sizeof(fib_rule_hdr))[FRA_IIFNAME].starts_with(bridge)) changes.urgent = true;
    } else if (type == RTM_DELROUTE) {
      const NetlinkAttributes found = AttributesOf(message, sizeof(rtmsg));
      if (index != 0 && found.As<unsigned>(RTA_OIF) == index) changes.bridge = true;
      if (found.As<std::uint32_t>(RTA_TABLE) == CallRouteTableOf(node)) changes.urgent = true;
    } else if (type == RTM_NEWLINK || type == RTM_DELLINK) {
      const auto* const link = static_cast<const ifinfomsg*>(NLMSG_DATA(&message));
      const NetlinkAttributes found = AttributesOf(message, sizeof *link);
      const bool is_open_port = link->ifi_family == AF_BRIDGE && !found[IFLA_PROTINFO].empty() &&
                                found.Inside(IFLA_PROTINFO).As<std::uint8_t>(IFLA_BRPORT_ISOLATED) == 0;
      const bool is_narrow = !found[IFLA_MTU].empty() && found.As<int>(IFLA_MTU) < kUsualMtu;
      if (type == RTM_NEWLINK && (link->ifi_flags & IFF_UP) != 0 && !is_open_port && !is_narrow) return;
      const std::string_view name = found.Text(IFLA_IFNAME);
      if (name == bridge) changes.bridge = true;
      if (name.starts_with("hsv")) changes.wires.emplace(name);
    }
  });
  changes.bridge = changes.bridge || !whole;
  changes.urgent = changes.urgent || changes.bridge;
}

}  // namespace hs
