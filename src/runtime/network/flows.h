// Ends what the kernel keeps for ends that are gone: translated flows (conntrack), and connections (sock_diag(7)).
#pragma once

#include <cstdint>
#include <set>

#include "base/endpoint.h"

namespace hs {

// Forgets the UDP flows that are translated to these addresses, so that their next datagram is translated anew. A sender that
// never pauses would otherwise keep its flow to a replica that is gone.
void ForgetUdpFlowsTo(const std::set<IpAddress>& targets);

// Aborts the TCP connections from these addresses to this port of the box. With data on its way, the kernel would keep one for
// 15 minutes. Needs root and CONFIG_INET_DIAG_DESTROY, and does nothing without them.
void EndConnectionsFrom(const std::set<IpAddress>& sources, std::uint16_t port);

}  // namespace hs
