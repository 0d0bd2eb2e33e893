#include "runtime/network/ipv6.h"

#include <fmt/format.h>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "runtime/network/netlink.h"
#include "runtime/network/rules.h"
#include "runtime/transport/sockets.h"

namespace hs {
namespace {

constexpr const char* kIpv6Settings = "/proc/sys/net/ipv6/conf/";
constexpr int kIpv6ForContainers = 2;
constexpr int kFollowsWhileForwarding = 2;  // accept_ra

// -1: there is none.
int Ipv6Setting(const std::string& name) {
  int value = 0;
  return std::ifstream(kIpv6Settings + name) >> value ? value : -1;
}

void SetIpv6(const std::string& name, int value) { std::ofstream(kIpv6Settings + name) << value; }

void ForwardIpv6() {
  std::error_code error;
  for (std::filesystem::directory_iterator it(kIpv6Settings, error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    if (!name.starts_with("hs") && Ipv6Setting(name + "/accept_ra") == 1 &&
        Ipv6Setting(name + "/forwarding") == 0)
      SetIpv6(name + "/accept_ra", kFollowsWhileForwarding);
  }
  SetIpv6("all/forwarding", kIpv6ForContainers);
}

NetlinkMessage Ipv6AddressMessage(unsigned index, const IpAddress& address, unsigned char bits) {
  const ifaddrmsg header{AF_INET6, bits, IFA_F_NODAD, RT_SCOPE_UNIVERSE, index};
  NetlinkMessage message(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, header);
  message.Put(IFA_ADDRESS, address.bytes.data(), address.bytes.size());
  return message;
}

std::string RenderIpv6Rules(const std::string& table, const std::string& bridge, const IpAddress& gateway,
                            bool restricted) {
  IpAddress first = gateway;
  std::fill(first.bytes.begin() + 8, first.bytes.end(), 0);
  return fmt::format(R"(table inet {0} {{ }}
delete table inet {0}
table inet {0} {{
  chain leaving {{
    type nat hook postrouting priority srcnat;
    ip6 saddr {2}/64 oifname != "{1}" masquerade
  }}
  chain through {{
    type filter hook forward priority filter;
    meta nfproto ipv4 accept
    iifname != "hs-*" oifname != "hs-*" {3}
    iifname != "{1}" oifname != "{1}" accept
    tcp flags syn tcp option maxseg size set rt mtu
    ct state established,related accept
    iifname "{1}" oifname != "hs-*" ip6 saddr {2}/64 ct state new accept
    drop
  }}
}}
)",
                     table, bridge, first.ToString(), restricted ? "drop" : "accept");
}

}  // namespace

IpAddress Ipv6Of(NodeId node, const IpAddress& ipv4) {
  IpAddress address;
  address.bytes[0] = 0xfd;
  std::copy_n(node.bytes.begin(), 7, address.bytes.begin() + 1);
  std::copy_n(ipv4.bytes.begin() + 12, 4, address.bytes.begin() + 12);
  return address;
}

bool BoxHasIpv6() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return false;
  bool found = false;
  for (const ifaddrs* one = all; one != nullptr && !found; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET6) continue;
    sockaddr_in6 address{};
    std::memcpy(&address, one->ifa_addr, sizeof address);
    found = !IN6_IS_ADDR_LOOPBACK(&address.sin6_addr) && !IN6_IS_ADDR_LINKLOCAL(&address.sin6_addr) &&
            !std::string_view(one->ifa_name).starts_with("hs-");
  }
  freeifaddrs(all);
  return found;
}

bool BoxHasOnlyIpv6() { return !AdvertisedFor(Endpoint{}).ip.IsV4() && BoxHasIpv6(); }

Result<void> PlugInIpv6(const std::string& netns, const IpAddress& address, const IpAddress& gateway) {
  return InNamespaceOf(netns, [&]() -> Result<void> {
    SetIpv6("eth0/accept_dad", 0);
    SetIpv6("eth0/accept_ra", 0);
    SetIpv6("eth0/disable_ipv6", 0);
    Result<Netlink> kernel = Netlink::Open();
    if (!kernel) return std::unexpected(kernel.error());
    const unsigned index = if_nametoindex("eth0");
    const rtmsg header{AF_INET6, 0, 0, 0, RT_TABLE_MAIN, RTPROT_BOOT, RT_SCOPE_UNIVERSE, RTN_UNICAST, 0};
    NetlinkMessage route(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, header);
    route.Put(RTA_GATEWAY, gateway.bytes.data(), gateway.bytes.size()).PutNumber(RTA_OIF, index);
    return kernel->DoAll({Ipv6AddressMessage(index, address, 64), route},
                         "cannot set a container's IPv6 address and route");
  });
}

Result<void> Ipv6WayOut::Keep(const std::string& table, const std::string& bridge, const IpAddress& gateway) {
  const int forwarding = Ipv6Setting("all/forwarding");
  std::string rules =
      RenderIpv6Rules(table, bridge, gateway, forwarding == 0 || forwarding == kIpv6ForContainers);
  if (rules != loaded_ || !table_.IsIntact()) {
    // A container must not become the box's router.
    SetIpv6(bridge + "/accept_ra", 0);
    SetIpv6(bridge + "/accept_dad", 0);
    SetIpv6(bridge + "/disable_ipv6", 0);
    Result<Netlink> kernel = Netlink::Open();
    if (!kernel) return std::unexpected(kernel.error());
    const NetlinkMessage address = Ipv6AddressMessage(if_nametoindex(bridge.c_str()), gateway, 64);
    if (auto given = kernel->Do(address, "cannot give the bridge an IPv6 address"); !given) return given;
    if (auto applied = table_.Load(table, rules, true); !applied) return applied;
    loaded_ = std::move(rules);
  }
  if (forwarding != 0 || !BoxHasIpv6()) return {};
  ForwardIpv6();
  if (Ipv6Setting("all/forwarding") > 0) return {};
  return Fail(Reaction::kRetryLater, "forwarding cannot be turned on. Make /proc/sys writable");
}

void Ipv6WayOut::Remove(const std::string& table) {
  loaded_.clear();
  if (!HasTable(table, true)) return;
  // Another agent on this kernel turns it on again.
  if (Ipv6Setting("all/forwarding") == kIpv6ForContainers) SetIpv6("all/forwarding", 0);
  (void)LoadRules(fmt::format("table inet {0} {{ }}\ndelete table inet {0}\n", table));
}

}  // namespace hs
