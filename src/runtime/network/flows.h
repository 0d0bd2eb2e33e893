// Ends what the kernel keeps for ends that are gone: translated flows (conntrack), and connections (sock_diag(7)).
#pragma once

#include <cstdint>
#include <functional>
#include <set>

#include "base/endpoint.h"

namespace hs {

struct UdpFlow {
  IpAddress from;
  Endpoint asked;    // by its first datagram
  Endpoint answers;  // the same, or what that was translated to
};

// Forgets these flows, so that their next datagram is translated anew. The kernel keeps the first translation, or the lack of
// one, for as long as the sender does not pause.
void ForgetUdpFlows(const std::function<bool(const UdpFlow&)>& is_stale);

// Aborts the TCP connections from these addresses to this port of the box. With data on its way, the kernel would keep one for
// 15 minutes. Needs root and CONFIG_INET_DIAG_DESTROY, and does nothing without them.
void EndConnectionsFrom(const std::set<IpAddress>& sources, std::uint16_t port);

}  // namespace hs
