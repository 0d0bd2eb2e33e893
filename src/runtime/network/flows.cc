#include "runtime/network/flows.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include <string>
#include <tuple>
#include <vector>

#include "runtime/network/netlink.h"
#include "runtime/network/socket_states.h"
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

SocketEnds EndsInTuple(NetlinkAttributes tuple) {
  return {{AddressInTuple(tuple, CTA_IP_V4_SRC), PortInTuple(tuple, CTA_PROTO_SRC_PORT)},
          {AddressInTuple(tuple, CTA_IP_V4_DST), PortInTuple(tuple, CTA_PROTO_DST_PORT)}};
}

NetlinkMessage FlowMessage(int type, const std::string& tuple) {
  NetlinkMessage message(static_cast<std::uint16_t>(NFNL_SUBSYS_CTNETLINK << 8 | type), NLM_F_ACK,
                         nfgenmsg{AF_INET, NFNETLINK_V0, 0});
  return message.Put(CTA_TUPLE_ORIG | NLA_F_NESTED, tuple.data(), tuple.size());
}

void AbortSocketsIf(std::uint32_t states, const std::function<bool(const SocketEnds&)>& matches) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_SOCK_DIAG);
  if (!kernel) return;
  for (const int family : {AF_INET, AF_INET6}) {
    inet_diag_req_v2 request{};
    request.sdiag_family = static_cast<std::uint8_t>(family);
    request.sdiag_protocol = IPPROTO_TCP;
    request.idiag_states = states;
    std::vector<inet_diag_sockid> found;
    (void)kernel->List({SOCK_DIAG_BY_FAMILY, NLM_F_DUMP, request}, [&](const nlmsghdr& message) {
      const inet_diag_sockid& id = static_cast<const inet_diag_msg*>(NLMSG_DATA(&message))->id;
      if (matches({DiagEndpoint(family, id.idiag_src, id.idiag_sport),
                   DiagEndpoint(family, id.idiag_dst, id.idiag_dport)}))
        found.push_back(id);
    });
    for (const inet_diag_sockid& id : found) {
      request.id = id;
      (void)kernel->Do({SOCK_DESTROY, NLM_F_ACK, request}, "a connection");
    }
  }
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
  for (const std::string& asked : stale) (void)kernel->Do(FlowMessage(IPCTNL_MSG_CT_DELETE, asked), "a flow");
}

void EndConnectionsFrom(const std::set<IpAddress>& sources, std::uint16_t port) {
  if (sources.empty()) return;
  AbortSocketsIf(1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT, [&](const SocketEnds& ends) {
    return ends.first.port == port && sources.contains(ends.second.ip);
  });
}

void AbortConnections(const std::set<SocketEnds>& connections) {
  AbortSocketsIf(1U << TCP_ESTABLISHED | 1U << TCP_SYN_SENT | 1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2,
                 [&](const SocketEnds& ends) { return connections.contains(ends); });
}

// Tries it on a socket of its own, because ENOENT can mean a missing module as well as a missing socket.
bool CanAbortConnections() {
  Result<Netlink> kernel = Netlink::Open(NETLINK_SOCK_DIAG);
  const Fd listener(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
  socklen_t size = sizeof address;
  auto* const raw = reinterpret_cast<sockaddr*>(&address);
  if (!kernel || !listener || bind(listener.get(), raw, size) != 0 || listen(listener.get(), 1) != 0 ||
      getsockname(listener.get(), raw, &size) != 0)
    return false;
  inet_diag_req_v2 request{};
  request.sdiag_family = AF_INET;
  request.sdiag_protocol = IPPROTO_TCP;
  request.id.idiag_src[0] = address.sin_addr.s_addr;
  request.id.idiag_sport = address.sin_port;
  request.id.idiag_cookie[0] = request.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
  return kernel->Do({SOCK_DESTROY, NLM_F_ACK, request}, "a socket").has_value();
}

Result<std::vector<CallFlow>> ListCallFlows(std::uint32_t mark, std::uint32_t mask) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return std::unexpected(kernel.error());
  const nfgenmsg header{AF_INET, NFNETLINK_V0, 0};
  NetlinkMessage question(NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_GET, NLM_F_DUMP, header);
  question.PutNumber(CTA_MARK, htonl(mark)).PutNumber(CTA_MARK_MASK, htonl(mask));
  std::vector<CallFlow> flows;
  const Result<void> listed = kernel->List(question, [&](const nlmsghdr& message) {
    const NetlinkAttributes found = AttributesOf(message, sizeof header);
    const NetlinkAttributes tcp = found.Inside(CTA_PROTOINFO).Inside(CTA_PROTOINFO_TCP);
    CallFlow& flow = flows.emplace_back();
    std::tie(flow.caller, flow.asked) = EndsInTuple(found.Inside(CTA_TUPLE_ORIG));
    std::tie(flow.server, flow.seen_as) = EndsInTuple(found.Inside(CTA_TUPLE_REPLY));
    flow.mark = ntohl(found.As<std::uint32_t>(CTA_MARK));
    flow.established = tcp.As<std::uint8_t>(CTA_PROTOINFO_TCP_STATE) == TCP_CONNTRACK_ESTABLISHED;
    flow.key = found[CTA_TUPLE_ORIG];
  });
  if (!listed) return std::unexpected(listed.error());
  return flows;
}

void SkipWindowChecks(const std::function<bool(const CallFlow&)>& matches) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  const Result<std::vector<CallFlow>> flows = ListCallFlows(0, 0);
  if (!kernel || !flows) return;
  constexpr nf_ct_tcp_flags kLiberal{IP_CT_TCP_FLAG_BE_LIBERAL, IP_CT_TCP_FLAG_BE_LIBERAL};
  for (const CallFlow& flow : *flows) {
    if (!flow.established || !matches(flow)) continue;
    NetlinkMessage change = FlowMessage(IPCTNL_MSG_CT_NEW, flow.key);
    const std::size_t protocol = change.Open(CTA_PROTOINFO | NLA_F_NESTED);
    const std::size_t tcp = change.Open(CTA_PROTOINFO_TCP | NLA_F_NESTED);
    change.PutNumber(CTA_PROTOINFO_TCP_FLAGS_ORIGINAL, kLiberal)
        .PutNumber(CTA_PROTOINFO_TCP_FLAGS_REPLY, kLiberal);
    change.Close(tcp);
    change.Close(protocol);
    (void)kernel->Do(change, "a flow");
  }
}

void ForgetCallFlows(const std::vector<CallFlow>& flows) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_NETFILTER);
  if (!kernel) return;
  for (const CallFlow& flow : flows) (void)kernel->Do(FlowMessage(IPCTNL_MSG_CT_DELETE, flow.key), "a flow");
}

}  // namespace hs
