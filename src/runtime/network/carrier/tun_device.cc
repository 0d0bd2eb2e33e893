#include "runtime/network/carrier/tun_device.h"

#include <arpa/inet.h>
#include <linux/if_tun.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>

#include <cerrno>
#include <cstring>
#include <fstream>

#include "core/network/kept_addresses.h"
#include "runtime/network/netlink.h"

namespace hs {
namespace {

// The kernel drops no packet for its size: the carrier cuts each to fit the path (segments.h).
constexpr int kTunMtu = 65000;

ifreq RequestFor(const std::string& interface) {
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  return request;
}

NetlinkMessage TunRoute(bool add, unsigned interface, std::uint32_t table, std::uint32_t first, int bits) {
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_dst_len = static_cast<unsigned char>(bits);
  header.rtm_protocol = kCarrierRouteProtocol;
  header.rtm_scope = RT_SCOPE_LINK;
  header.rtm_type = RTN_UNICAST;
  // Several agents on one kernel share the main table.
  const std::uint16_t creates = table == RT_TABLE_MAIN ? NLM_F_CREATE : NLM_F_CREATE | NLM_F_REPLACE;
  NetlinkMessage message(add ? RTM_NEWROUTE : RTM_DELROUTE, add ? NLM_F_ACK | creates : NLM_F_ACK, header);
  message.PutNumber(RTA_DST, htonl(first)).PutNumber(RTA_OIF, interface).PutNumber(RTA_TABLE, table);
  return message;
}

}  // namespace

Result<void> TunDevice::Open(const std::string& name) {
  Close();
  Fd tun(open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK));
  ifreq request = RequestFor(name);
  request.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR;
  if (!tun || ioctl(tun.get(), TUNSETIFF, &request) != 0)
    return Fail(Reaction::kRetryLater, std::string("/dev/net/tun: ") + std::strerror(errno));
  ioctl(tun.get(), TUNSETOFFLOAD, static_cast<unsigned long>(TUN_F_CSUM | TUN_F_TSO4));
  control_ = Fd(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  request.ifr_mtu = kTunMtu;
  ioctl(control_.get(), SIOCSIFMTU, &request);
  request.ifr_flags = IFF_UP;
  if (ioctl(control_.get(), SIOCSIFFLAGS, &request) != 0)
    return Fail(Reaction::kRetryLater, name + ": " + std::strerror(errno));
  std::ofstream("/proc/sys/net/ipv4/conf/" + name + "/forwarding") << 1;
  tun_ = std::move(tun);
  name_ = name;
  changes_ = SubscribeToNetlink(NETLINK_ROUTE, RTMGRP_IPV4_ROUTE | RTMGRP_LINK);
  return {};
}

bool TunDevice::HasLostRoutes() {
  const bool whole = ReadNotifications(changes_.get(), [&](const nlmsghdr& message) {
    // An interface that goes down loses its routes without a notification of their own.
    if (message.nlmsg_type == RTM_NEWLINK || message.nlmsg_type == RTM_DELLINK) {
      if (AttributesOf(message, sizeof(ifinfomsg)).Text(IFLA_IFNAME) == name_) lost_routes_ = true;
      return;
    }
    const auto* const route = static_cast<const rtmsg*>(NLMSG_DATA(&message));
    if (message.nlmsg_type == RTM_NEWROUTE && route->rtm_protocol == kCarrierRouteProtocol) return;
    const std::uint32_t to = ntohl(AttributesOf(message, sizeof *route).As<std::uint32_t>(RTA_DST));
    if (routed_.contains(to) || (kept_ && to == kKeptFirst)) lost_routes_ = true;
  });
  return lost_routes_ = lost_routes_ || !whole;
}

Result<void> TunDevice::Route(const CarrierOrders& orders) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const unsigned index = if_nametoindex(name_.c_str());
  const std::uint32_t table = RouteTableOf(orders.node);
  const auto change = [&](bool add, std::uint32_t in, std::uint32_t first, int bits) {
    int code = 0;
    Result<void> done = kernel->Do(TunRoute(add, index, in, first, bits),
                                   "cannot change a route through the interface " + name_, &code);
    return code == (add ? EEXIST : ESRCH) ? Result<void>{} : done;
  };
  for (auto old = routed_.begin(); old != routed_.end();) {
    if (const auto target = orders.to.find(*old); target != orders.to.end() && target->second.routed) {
      ++old;
      continue;
    }
    if (auto done = change(false, table, *old, 32); !done) return done;
    old = routed_.erase(old);
  }
  for (const auto& [address, target] : orders.to) {
    if (!target.routed || (routed_.contains(address) && !lost_routes_)) continue;
    if (auto done = change(true, table, address, 32); !done) return done;
    routed_.insert(address);
  }
  if (kept_ != orders.kept || lost_routes_) {
    if (auto done = change(orders.kept, RT_TABLE_MAIN, kKeptFirst, kKeptBits); !done) return done;
    kept_ = orders.kept;
  }
  lost_routes_ = false;
  return {};
}

Result<void> TunDevice::Keep(const CarrierOrders& orders, bool orders_changed) {
  if (orders.via.empty()) {
    Close();
    return {};
  }
  ifreq request = RequestFor(orders.via);
  const bool up =
      tun_ && ioctl(control_.get(), SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_UP) != 0;
  if (auto opened = up ? Result<void>{} : Open(orders.via); !opened) return opened;
  if (in_step_ && !orders_changed && !lost_routes_) return {};
  Result<void> routed = Route(orders);
  in_step_ = routed.has_value();
  return routed;
}

}  // namespace hs
