#include "runtime/doctor/egress.h"

#include <linux/rtnetlink.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cstring>

#include "runtime/network/netlink.h"
#include "runtime/os/fd.h"

namespace hs::doctor {
namespace {

// One attribute of the route to `ip`; empty where it has none.
std::string RouteAttribute(const IpAddress& ip, unsigned flags, std::size_t type) {
  const std::size_t size = ip.IsV4() ? 4 : 16;
  rtmsg header{};
  header.rtm_family = ip.IsV4() ? AF_INET : AF_INET6;
  header.rtm_dst_len = static_cast<unsigned char>(8 * size);
  header.rtm_flags = flags;
  NetlinkMessage question(RTM_GETROUTE, NLM_F_ACK, header);
  question.Put(RTA_DST, ip.bytes.data() + ip.bytes.size() - size, size);
  std::string value;
  if (Result<Netlink> kernel = Netlink::Open()) {
    (void)kernel->List(question,
                       [&](const nlmsghdr& message) { value = AttributesOf(message, sizeof header)[type]; });
  }
  return value;
}

}  // namespace

std::optional<Egress> EgressTo(const IpAddress& ip) {
  const std::string out = RouteAttribute(ip, 0, RTA_OIF);
  unsigned index = 0;
  if (out.size() != sizeof index) return std::nullopt;
  std::memcpy(&index, out.data(), sizeof index);
  ifreq request{};
  const Fd any(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  if (::if_indextoname(index, request.ifr_name) == nullptr || ::ioctl(any.get(), SIOCGIFMTU, &request) != 0)
    return std::nullopt;
  // RTM_F_FIB_MATCH gives the route as it was written.
  const int of_route = NetlinkAttributes{RouteAttribute(ip, RTM_F_FIB_MATCH, RTA_METRICS)}.As<int>(RTAX_MTU);
  return Egress{request.ifr_name, of_route > 0 ? of_route : request.ifr_mtu};
}

}  // namespace hs::doctor
