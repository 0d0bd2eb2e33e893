#include "runtime/network/wires.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <linux/if_bridge.h>
#include <linux/if_link.h>
#include <linux/magic.h>
#include <linux/rtnetlink.h>
#include <linux/veth.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <functional>
#include <thread>

#include "runtime/network/carrier/files.h"
#include "runtime/network/netlink.h"
#include "runtime/os/fd.h"

namespace hs {
namespace {

constexpr const char* kInside = "eth0";

Result<void> Failure(const std::string& what) {
  const bool root = errno != EPERM && errno != EACCES;
  return Fail(Reaction::kRetryLater, fmt::format("{}: {}{}", what, std::strerror(errno),
                                                 root ? "" : "; networks of containers need root"));
}

// Runs it on a thread of its own, since a namespace is a thread's and not a process's.
Result<void> OnOwnThread(const std::function<Result<void>()>& work) {
  Result<void> result;
  std::thread([&] { result = work(); }).join();
  return result;
}

ifinfomsg LinkHeader(int index, bool up, unsigned char family = AF_UNSPEC) {
  ifinfomsg header{};
  header.ifi_family = family;
  header.ifi_index = index;
  header.ifi_flags = up ? unsigned{IFF_UP} : 0U;
  header.ifi_change = up ? unsigned{IFF_UP} : 0U;
  return header;
}

NetlinkMessage UpMessage(int index) { return {RTM_NEWLINK, NLM_F_ACK, LinkHeader(index, true)}; }

NetlinkMessage AddressMessage(int index, const IpAddress& address, int bits) {
  ifaddrmsg header{};
  header.ifa_family = AF_INET;
  header.ifa_prefixlen = static_cast<unsigned char>(bits);
  header.ifa_index = static_cast<unsigned>(index);
  NetlinkMessage message(RTM_NEWADDR, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, header);
  const std::uint32_t raw = htonl(NumberOf(address));
  message.PutNumber(IFA_LOCAL, raw).PutNumber(IFA_ADDRESS, raw);
  return message;
}

NetlinkMessage DefaultRouteMessage(int index, const IpAddress& gateway) {
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_table = RT_TABLE_MAIN;
  header.rtm_protocol = RTPROT_BOOT;
  header.rtm_scope = RT_SCOPE_UNIVERSE;
  header.rtm_type = RTN_UNICAST;
  header.rtm_flags = RTNH_F_ONLINK;  // an address alone has no neighbours
  NetlinkMessage message(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE | NLM_F_REPLACE, header);
  message.PutNumber(RTA_GATEWAY, htonl(NumberOf(gateway))).PutNumber(RTA_OIF, index);
  return message;
}

NetlinkMessage HostRouteMessage(std::uint16_t type, std::uint16_t flags, int index, const IpAddress& to,
                                int bits = 32) {
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_dst_len = static_cast<unsigned char>(bits);
  header.rtm_table = RT_TABLE_MAIN;
  header.rtm_protocol = RTPROT_BOOT;
  header.rtm_scope = RT_SCOPE_LINK;
  header.rtm_type = RTN_UNICAST;
  NetlinkMessage message(type, static_cast<std::uint16_t>(NLM_F_ACK | flags), header);
  message.PutNumber(RTA_DST, htonl(NumberOf(to))).PutNumber(RTA_OIF, index);
  return message;
}

// Creates both ends; the inner one is born in the namespace.
NetlinkMessage WireMessage(const Wire& wire, int bridge, int netns) {
  NetlinkMessage message(RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, LinkHeader(0, true));
  message.PutText(IFLA_IFNAME, wire.outside).PutNumber(IFLA_MASTER, bridge);
  // A bridge takes the smallest MTU of its ports, which would then hold for all containers.
  message.PutNumber(IFLA_MTU, std::max(wire.mtu, kUsualMtu));
  const std::size_t info = message.Open(IFLA_LINKINFO);
  message.PutText(IFLA_INFO_KIND, "veth");
  const std::size_t data = message.Open(IFLA_INFO_DATA);
  const ifinfomsg inner = LinkHeader(0, false);
  const std::size_t peer = message.Open(VETH_INFO_PEER, &inner, sizeof inner);
  message.PutText(IFLA_IFNAME, kInside).PutNumber(IFLA_NET_NS_FD, netns).PutNumber(IFLA_MTU, wire.mtu);
  if (wire.bits == 32) {
    // The next container with this address is found at once: neighbours remember where it was.
    const std::uint32_t raw = htonl(NumberOf(wire.address));
    std::array<unsigned char, 6> hardware{2, 66};
    std::memcpy(hardware.data() + 2, &raw, sizeof raw);
    message.Put(IFLA_ADDRESS, hardware.data(), hardware.size());
  }
  message.Close(peer);
  message.Close(data);
  message.Close(info);
  return message;
}

NetlinkMessage IsolateMessage(int index) {
  NetlinkMessage message(RTM_SETLINK, NLM_F_ACK, LinkHeader(index, false, AF_BRIDGE));
  const std::size_t port = message.Open(IFLA_PROTINFO | NLA_F_NESTED);
  message.PutNumber(IFLA_BRPORT_ISOLATED, std::uint8_t{1});
  message.Close(port);
  return message;
}

// So that namespaces that are made here are seen by all programs of the box, as `ip netns` does it.
Result<void> ShareFolder(const std::string& folder) {
  std::error_code error;
  std::filesystem::create_directories(folder, error);
  if (mount("", folder.c_str(), "none", MS_SHARED | MS_REC, nullptr) == 0) return {};
  if (errno != EINVAL) return Failure(folder);
  if (mount(folder.c_str(), folder.c_str(), "none", MS_BIND | MS_REC, nullptr) != 0) return Failure(folder);
  if (mount("", folder.c_str(), "none", MS_SHARED | MS_REC, nullptr) != 0) return Failure(folder);
  return {};
}

bool IsAgents(unsigned interface) {
  std::array<char, IF_NAMESIZE> name{};
  return if_indextoname(interface, name.data()) != nullptr &&
         std::string_view(name.data()).starts_with("hs-");
}

// The bridge passes packets on when the kernel has noticed that both ends are up, mostly at once. A packet
// before that is lost, and its sender tries again after a second.
void AwaitCarrier(const std::string& link) {
  constexpr int kTriesMax = 200;
  const Fd any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  link.copy(request.ifr_name, IF_NAMESIZE - 1);
  for (int i = 0; i < kTriesMax; ++i) {
    if (ioctl(any.get(), SIOCGIFFLAGS, &request) != 0 || (request.ifr_flags & IFF_RUNNING) != 0) return;
    usleep(1000);
  }
}

// 0: there is no such interface.
int MtuOfInterface(const std::string& name) {
  const Fd any(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  name.copy(request.ifr_name, IF_NAMESIZE - 1);
  return ioctl(any.get(), SIOCGIFMTU, &request) == 0 ? request.ifr_mtu : 0;
}

int SmallestMtu() {
  int least = kUsualMtu;
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return least;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    if (one->ifa_addr == nullptr || one->ifa_addr->sa_family != AF_INET || (one->ifa_flags & IFF_UP) == 0)
      continue;
    if (IsAgents(if_nametoindex(one->ifa_name))) continue;
    if (const int mtu = MtuOfInterface(one->ifa_name); mtu > 0) least = std::min(least, mtu);
  }
  freeifaddrs(all);
  return least;
}

Result<void> AddBridgeRoute(Netlink& kernel, const NetlinkMessage& route, const std::string& to) {
  int code = 0;
  Result<void> done = kernel.Do(route, "cannot add the route to " + to, &code);
  return code == EEXIST ? Result<void>{} : done;
}

Result<void> RouteToWire(Netlink& kernel, const Wire& wire, int bridge, std::uint16_t flags) {
  if (!wire.routed && wire.bits != 32 && wire.mtu >= kUsualMtu) return {};
  NetlinkMessage route = HostRouteMessage(RTM_NEWROUTE, NLM_F_CREATE | flags, bridge, wire.address);
  if (wire.mtu < kUsualMtu) {
    // The box then fragments larger packets or reports them to their sender. The wire would drop them silently.
    const std::size_t metrics = route.Open(RTA_METRICS);
    route.PutNumber(RTAX_MTU, wire.mtu);
    route.Close(metrics);
  }
  return AddBridgeRoute(kernel, route, wire.address.ToString());
}

Subnet SubnetFrom(std::string_view raw, int bits) {
  std::uint32_t number = 0;
  std::memcpy(&number, raw.data(), sizeof number);
  const std::uint32_t mask = bits == 0 ? 0 : ~std::uint32_t{0} << (32 - bits);
  return {ntohl(number) & mask, bits};
}

}  // namespace

bool Subnet::Overlaps(const Subnet& other) const {
  const int common = std::min(bits, other.bits);
  return common == 0 || (first ^ other.first) >> (32 - common) == 0;
}

std::string Subnet::ToString() const { return fmt::format("{}/{}", AddressOf(first).ToString(), bits); }

std::uint32_t NumberOf(const IpAddress& ip) {
  std::uint32_t number = 0;
  std::memcpy(&number, ip.bytes.data() + 12, sizeof number);
  return ntohl(number);
}

IpAddress AddressOf(std::uint32_t number) {
  return IpAddress::V4(number >> 24, number >> 16 & 255, number >> 8 & 255, number & 255);
}

Result<std::vector<UsedSubnet>> SubnetsInUse(const std::string& except) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const unsigned own = if_nametoindex(except.c_str());
  std::vector<UsedSubnet> used;
  ifaddrmsg addresses{};
  addresses.ifa_family = AF_INET;
  Result<void> listed = kernel->List({RTM_GETADDR, NLM_F_DUMP, addresses}, [&](const nlmsghdr& message) {
    const auto* header = static_cast<const ifaddrmsg*>(NLMSG_DATA(&message));
    const NetlinkAttributes found = AttributesOf(message, sizeof *header);
    if (header->ifa_index == own || found[IFA_ADDRESS].size() != 4) return;
    used.push_back({SubnetFrom(found[IFA_ADDRESS], header->ifa_prefixlen), IsAgents(header->ifa_index)});
  });
  if (!listed) return std::unexpected(listed.error());
  rtmsg routes{};
  routes.rtm_family = AF_INET;
  listed = kernel->List({RTM_GETROUTE, NLM_F_DUMP, routes}, [&](const nlmsghdr& message) {
    const auto* header = static_cast<const rtmsg*>(NLMSG_DATA(&message));
    const NetlinkAttributes found = AttributesOf(message, sizeof *header);
    if (header->rtm_protocol == kCarrierRouteProtocol) return;
    if (header->rtm_dst_len <= 1 || found[RTA_DST].size() != 4) return;
    const auto out = found.As<unsigned>(RTA_OIF);
    if (out != own || own == 0)
      used.push_back({SubnetFrom(found[RTA_DST], header->rtm_dst_len), IsAgents(out)});
  });
  if (!listed) return std::unexpected(listed.error());
  return used;
}

// Asks the kernel for its route to an address for documentation (RFC 5737), so policy routing counts. Nothing is sent.
DefaultRoute FindDefaultRoute() {
  DefaultRoute way;
  rtmsg header{};
  header.rtm_family = AF_INET;
  header.rtm_dst_len = 32;
  NetlinkMessage question(RTM_GETROUTE, NLM_F_ACK, header);
  question.PutNumber(RTA_DST, htonl(NumberOf(IpAddress::V4(203, 0, 113, 77))));
  const auto take = [&](const nlmsghdr& message) {
    const NetlinkAttributes found = AttributesOf(message, sizeof header);
    const auto out = found.As<unsigned>(RTA_OIF);
    std::array<char, IF_NAMESIZE> name{};
    if (if_indextoname(out, name.data()) == nullptr) return;
    const int of_route = found.Inside(RTA_METRICS).As<int>(RTAX_MTU);
    const int mtu = of_route > 0 ? of_route : MtuOfInterface(name.data());
    if (mtu > 0) way = {name.data(), mtu};
  };
  if (Result<Netlink> kernel = Netlink::Open()) (void)kernel->List(question, take);
  if (way.interface.empty()) way.mtu = SmallestMtu();
  return way;
}

Result<bool> MakeBridge(const std::string& name, const IpAddress& address, int bits) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const bool missing = if_nametoindex(name.c_str()) == 0;
  if (missing) {
    NetlinkMessage message(RTM_NEWLINK, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL, LinkHeader(0, true));
    message.PutText(IFLA_IFNAME, name);
    // Without an address of its own a bridge takes that of a port, and containers lose their gateway when that port goes.
    const std::array<unsigned char, 6> hardware{2, 67, address.bytes[12], address.bytes[13], 0, 1};
    message.Put(IFLA_ADDRESS, hardware.data(), hardware.size());
    const std::size_t info = message.Open(IFLA_LINKINFO);
    message.PutText(IFLA_INFO_KIND, "bridge");
    message.Close(info);
    int code = 0;
    if (auto made = kernel->Do(message, "cannot make the bridge " + name, &code); !made && code != EEXIST) {
      errno = code;
      return std::unexpected(Failure("cannot make the bridge " + name).error());
    }
  }
  const int index = static_cast<int>(if_nametoindex(name.c_str()));
  const Result<void> ready = kernel->DoAll({AddressMessage(index, address, bits), UpMessage(index)},
                                           "cannot give the bridge its address");
  if (!ready) return std::unexpected(ready.error());
  return missing;
}

Result<void> RestoreBridge(const std::string& name, const IpAddress& address, const Subnet& range) {
  if (const Result<bool> made = MakeBridge(name, address, range.bits); !made)
    return std::unexpected(made.error());
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const auto index = static_cast<int>(if_nametoindex(name.c_str()));
  // An explicit MTU stops the bridge from following its ports, so only an MTU that is too small is replaced.
  if (MtuOfInterface(name) < kUsualMtu) {
    NetlinkMessage widen = UpMessage(index);
    widen.PutNumber(IFLA_MTU, kUsualMtu);
    if (auto done = kernel->Do(widen, "cannot restore the MTU of " + name); !done) return done;
  }
  return AddBridgeRoute(
      *kernel,
      HostRouteMessage(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, index, AddressOf(range.first), range.bits),
      range.ToString());
}

void RemoveLink(const std::string& name) {
  const unsigned index = if_nametoindex(name.c_str());
  Result<Netlink> kernel = Netlink::Open();
  if (index == 0 || !kernel) return;
  (void)kernel->Do({RTM_DELLINK, NLM_F_ACK, LinkHeader(static_cast<int>(index), false)},
                   "cannot remove " + name);
}

Result<void> MakeNamespace(const std::string& path) {
  if (const Result<void> shared = ShareFolder(std::filesystem::path(path).parent_path()); !shared)
    return shared;
  const Fd file(open(path.c_str(), O_RDONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0444));
  if (!file) return Failure(path);
  return OnOwnThread([&]() -> Result<void> {
    if (unshare(CLONE_NEWNET) != 0) return Failure("cannot create a network namespace");
    if (mount("/proc/thread-self/ns/net", path.c_str(), "none", MS_BIND, nullptr) != 0) return Failure(path);
    Result<Netlink> kernel = Netlink::Open();
    if (!kernel) return std::unexpected(kernel.error());
    constexpr int kLoopback = 1;
    if (const auto up =
            kernel->Do(UpMessage(kLoopback), "cannot bring up the loopback interface of a network namespace");
        !up)
      return up;
    // What comes later has no IPv6; the loopback keeps it.
    const Fd setting(open("/proc/sys/net/ipv6/conf/default/disable_ipv6", O_WRONLY | O_CLOEXEC));
    if (setting) (void)!write(setting.get(), "1", 1);
    return {};
  });
}

void RemoveNamespace(const std::string& path) {
  umount2(path.c_str(), MNT_DETACH);
  unlink(path.c_str());
}

bool IsNamespace(const std::string& path) {
  struct statfs about {};
  return statfs(path.c_str(), &about) == 0 && about.f_type == NSFS_MAGIC;
}

Result<void> InNamespaceOf(const std::string& path, const std::function<Result<void>()>& work) {
  const Fd netns(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!netns) return Failure(path);
  return OnOwnThread([&]() -> Result<void> {
    if (setns(netns.get(), CLONE_NEWNET) != 0) return Failure(path);
    return work();
  });
}

Result<void> PlugIn(const Wire& wire) {
  const Fd netns(open(wire.netns.c_str(), O_RDONLY | O_CLOEXEC));
  if (!netns) return Failure(wire.netns);
  const auto bridge = static_cast<int>(if_nametoindex(wire.bridge.c_str()));
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const std::string what = "cannot connect " + wire.netns;
  if (auto made = kernel->Do(WireMessage(wire, bridge, netns.get()), what); !made) return made;
  const auto outside = static_cast<int>(if_nametoindex(wire.outside.c_str()));
  if (auto done = kernel->Do(IsolateMessage(outside), what); !done) return done;
  const Result<void> connected = InNamespaceOf(wire.netns, [&]() -> Result<void> {
    Result<Netlink> inside = Netlink::Open();
    if (!inside) return std::unexpected(inside.error());
    const auto index = static_cast<int>(if_nametoindex(kInside));
    return inside->DoAll({AddressMessage(index, wire.address, wire.bits), UpMessage(index),
                          DefaultRouteMessage(index, wire.gateway)},
                         what);
  });
  if (!connected) return connected;
  // The box may still know the hardware address of the container that had this address before.
  ndmsg neighbour{};
  neighbour.ndm_family = AF_INET;
  neighbour.ndm_ifindex = bridge;
  NetlinkMessage forget(RTM_DELNEIGH, NLM_F_ACK, neighbour);
  forget.PutNumber(NDA_DST, htonl(NumberOf(wire.address)));
  (void)kernel->Do(forget, what);
  AwaitCarrier(wire.outside);
  return RouteToWire(*kernel, wire, bridge, NLM_F_REPLACE);
}

std::optional<int> MtuInside(const std::string& netns) {
  std::optional<int> found;
  (void)InNamespaceOf(netns, [&]() -> Result<void> {
    if (const int mtu = MtuOfInterface(kInside); mtu > 0) found = mtu;
    return {};
  });
  return found;
}

Result<void> RestoreWire(const Wire& wire) {
  Result<Netlink> kernel = Netlink::Open();
  if (!kernel) return std::unexpected(kernel.error());
  const auto bridge = static_cast<int>(if_nametoindex(wire.bridge.c_str()));
  const auto outside = static_cast<int>(if_nametoindex(wire.outside.c_str()));
  NetlinkMessage join = UpMessage(outside);
  join.PutNumber(IFLA_MASTER, bridge).PutNumber(IFLA_MTU, std::max(wire.mtu, kUsualMtu));
  if (auto done = kernel->DoAll({join, IsolateMessage(outside)}, "cannot reconnect " + wire.outside); !done)
    return done;
  return RouteToWire(*kernel, wire, bridge, NLM_F_EXCL);
}

void RemoveRoute(const std::string& bridge, const IpAddress& address) {
  Result<Netlink> kernel = Netlink::Open();
  const auto index = static_cast<int>(if_nametoindex(bridge.c_str()));
  if (kernel && index != 0)
    (void)kernel->Do(HostRouteMessage(RTM_DELROUTE, 0, index, address),
                     "cannot remove the route to " + address.ToString());
}

}  // namespace hs
