#include "runtime/network/flows.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include <string>
#include <vector>

#include "runtime/network/netlink.h"
#include "runtime/network/wires.h"

namespace hs {
namespace {

constexpr std::uint32_t kFilterByProtocol = 1U << 3;  // CTA_FILTER_F_CTA_PROTO_NUM, which no header has

IpAddress AddressInTuple(NetlinkAttributes tuple, std::uint16_t which) {
  return AddressOf(ntohl(tuple.Inside(CTA_TUPLE_IP).As<std::uint32_t>(which)));
}

std::uint16_t PortInTuple(NetlinkAttributes tuple, std::uint16_t which) {
  return ntohs(tuple.Inside(CTA_TUPLE_PROTO).As<std::uint16_t>(which));
}

}  // namespace

void ForgetUdpFlows(const std::function<bool(const UdpFlow&)>& is_stale) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return;
  const nfgenmsg header{AF_INET, NFNETLINK_V0, 0};
  NetlinkMessage question(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP, header);
  // Kernels before 5.8 ignore the filter.
  const std::size_t tuple = question.Open(CTA_TUPLE_ORIG | NLA_F_NESTED);
  const std::size_t protocol = question.Open(CTA_TUPLE_PROTO | NLA_F_NESTED);
  question.PutNumber(CTA_PROTO_NUM, std::uint8_t{IPPROTO_UDP});
  question.Close(protocol);
  question.Close(tuple);
  const std::size_t filter = question.Open(CTA_FILTER | NLA_F_NESTED);
  question.PutNumber(CTA_FILTER_ORIG_FLAGS, kFilterByProtocol).PutNumber(CTA_FILTER_REPLY_FLAGS, 0U);
  question.Close(filter);
  std::vector<std::string> stale;
  (void)kernel->List(question, [&](const nlmsghdr& message) {
    const NetlinkAttributes found = AttributesOf(message, sizeof header);
    const NetlinkAttributes asked = found.Inside(CTA_TUPLE_ORIG);
    const NetlinkAttributes reply = found.Inside(CTA_TUPLE_REPLY);
    const UdpFlow flow{AddressInTuple(asked, CTA_IP_V4_SRC),
                       {AddressInTuple(asked, CTA_IP_V4_DST), PortInTuple(asked, CTA_PROTO_DST_PORT)},
                       {AddressInTuple(reply, CTA_IP_V4_SRC), PortInTuple(reply, CTA_PROTO_SRC_PORT)}};
    const bool udp = asked.Inside(CTA_TUPLE_PROTO).As<std::uint8_t>(CTA_PROTO_NUM) == IPPROTO_UDP;
    if (udp && is_stale(flow)) stale.emplace_back(asked.bytes);
  });
  for (const std::string& asked : stale) {
    NetlinkMessage removal(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE, NLM_F_ACK, header);
    (void)kernel->Do(removal.Put(CTA_TUPLE_ORIG | NLA_F_NESTED, asked.data(), asked.size()), "a flow");
  }
}

void EndConnectionsFrom(const std::set<IpAddress>& sources, std::uint16_t port) {
  if (sources.empty()) return;
  Result<Netlink> kernel = Netlink::Open(NETLINK_SOCK_DIAG);
  if (!kernel) return;
  for (const int family : {AF_INET, AF_INET6}) {
    inet_diag_req_v2 request{};
    request.sdiag_family = static_cast<std::uint8_t>(family);
    request.sdiag_protocol = IPPROTO_TCP;
    request.idiag_states = 1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT;
    std::vector<inet_diag_sockid> found;
    (void)kernel->List({SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request}, [&](const nlmsghdr& message) {
      const inet_diag_sockid& id = static_cast<const inet_diag_msg*>(NLMSG_DATA(&message))->id;
      IpAddress source = AddressOf(ntohl(id.idiag_dst[0]));
      if (family == AF_INET6) std::memcpy(source.bytes.data(), id.idiag_dst, source.bytes.size());
      if (ntohs(id.idiag_sport) == port && sources.contains(source)) found.push_back(id);
    });
    for (const inet_diag_sockid& id : found) {
      request.id = id;
      (void)kernel->Do({SOCK_DESTROY, NLM_F_ACK, request}, "a connection");
    }
  }
}

}  // namespace hs
