#include "runtime/network/socket_states.h"

#include <arpa/inet.h>
#include <linux/inet_diag.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <cstring>

#include "runtime/network/netlink.h"
#include "runtime/network/wires.h"

namespace hs {
namespace {

// The offsets of tcpi_bytes_acked and tcpi_bytes_received in the kernel's tcp_info. The C library's struct ends earlier.
constexpr std::size_t kBytesAckedAt = 120, kBytesReceivedAt = 128;

SocketState ReadSocketState(const nlmsghdr& message) {
  const auto& row = *static_cast<const inet_diag_msg*>(NLMSG_DATA(&message));
  SocketState state{DiagEndpoint(row.idiag_family, row.id.idiag_src, row.id.idiag_sport),
                    DiagEndpoint(row.idiag_family, row.id.idiag_dst, row.id.idiag_dport)};
  if (row.idiag_state != TCP_ESTABLISHED)
    state.phase = row.idiag_inode == 0 ? SocketState::Phase::kClosed : SocketState::Phase::kHalfClosed;
  const std::string_view bytes = AttributesOf(message, sizeof row)[INET_DIAG_INFO];
  if (bytes.size() < kBytesReceivedAt + sizeof state.received_bytes) return state;
  tcp_info info{};
  std::uint64_t acked = 0;
  std::memcpy(&info, bytes.data(), std::min(sizeof info, bytes.size()));
  std::memcpy(&acked, bytes.data() + kBytesAckedAt, sizeof acked);
  std::memcpy(&state.received_bytes, bytes.data() + kBytesReceivedAt, sizeof state.received_bytes);
  state.has_sent = acked > (row.idiag_state == TCP_FIN_WAIT2 ? 2U : 1U);  // SYN and FIN count as bytes.
  state.sent_bytes = acked;
  state.sent_ago = std::chrono::milliseconds(info.tcpi_last_data_sent);
  state.received_ago = std::chrono::milliseconds(info.tcpi_last_data_recv);
  state.acked_ago = std::chrono::milliseconds(info.tcpi_last_ack_recv);
  return state;
}

SocketState ReadPeerSocketState(const nlmsghdr& message) {
  SocketState state = ReadSocketState(message);
  std::swap(state.local, state.peer);
  std::swap(state.sent_bytes, state.received_bytes);
  std::swap(state.sent_ago, state.received_ago);
  const bool closed = state.phase != SocketState::Phase::kOpen;
  if (closed) state.phase = SocketState::Phase::kHalfClosed;
  state.has_sent = state.sent_bytes > (closed ? 1U : 0U);  // A FIN counts as a byte.
  return state;
}

Result<std::vector<SocketState>> ListSocketsInStates(std::uint32_t wanted,
                                                     SocketState (*parse)(const nlmsghdr&)) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_SOCK_DIAG);
  if (!kernel) return std::unexpected(kernel.error());
  // The older request lists both address families in one pass over the kernel's table.
  inet_diag_req request{};
  request.idiag_family = AF_INET;
  request.idiag_ext = 1U << (INET_DIAG_INFO - 1);
  request.idiag_states = wanted;
  std::vector<SocketState> states;
  const Result<void> listed =
      kernel->List({TCPDIAG_GETSOCK, NLM_F_DUMP, request},
                   [&](const nlmsghdr& message) { states.push_back(parse(message)); });
  if (!listed) return std::unexpected(listed.error());
  return states;
}

}  // namespace

Result<std::uint32_t> AcceptQueueLength(const Endpoint& listener) {
  Result<Netlink> kernel = Netlink::Open(NETLINK_SOCK_DIAG);
  if (!kernel) return std::unexpected(kernel.error());
  inet_diag_req request{};
  request.idiag_family = AF_INET;
  request.idiag_states = 1U << TCP_LISTEN;
  request.id.idiag_sport = htons(listener.port);
  std::uint32_t length = 0;
  const Result<void> listed =
      kernel->List({TCPDIAG_GETSOCK, NLM_F_DUMP, request}, [&](const nlmsghdr& message) {
        const auto& row = *static_cast<const inet_diag_msg*>(NLMSG_DATA(&message));
        const Endpoint local = DiagEndpoint(row.idiag_family, row.id.idiag_src, row.id.idiag_sport);
        if (local == listener || (local.ip.IsUnspecified() && listener.ip.IsUnspecified()))
          length += row.idiag_rqueue;
      });
  if (!listed) return std::unexpected(listed.error());
  return length;
}

Endpoint DiagEndpoint(int family, const std::uint32_t* words, std::uint16_t port) {
  IpAddress ip = AddressOf(ntohl(words[0]));
  if (family == AF_INET6) std::memcpy(ip.bytes.data(), words, ip.bytes.size());
  return {ip, ntohs(port)};
}

Result<std::vector<SocketState>> ListSocketStates(bool with_closed) {
  const std::uint32_t closed = with_closed ? 1U << TCP_TIME_WAIT | 1U << TCP_CLOSING : 0;
  return ListSocketsInStates(1U << TCP_ESTABLISHED | 1U << TCP_FIN_WAIT1 | 1U << TCP_FIN_WAIT2 | closed,
                             ReadSocketState);
}

Result<std::vector<PeerClosedSocket>> ListPeerClosedSockets() {
  const auto states = ListSocketsInStates(1U << TCP_CLOSE_WAIT, ReadSocketState);
  if (!states) return std::unexpected(states.error());
  std::vector<PeerClosedSocket> sockets;
  sockets.reserve(states->size());
  // The peer's last ACK came with its FIN.
  for (const SocketState& state : *states)
    sockets.push_back({state.peer, state.acked_ago, state.received_ago, state.sent_ago});
  return sockets;
}

Result<std::vector<SocketState>> ListPeerSocketStates() {
  return ListSocketsInStates(1U << TCP_ESTABLISHED | 1U << TCP_CLOSE_WAIT, ReadPeerSocketState);
}

}  // namespace hs
