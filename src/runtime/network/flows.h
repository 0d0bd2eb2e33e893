// The kernel's table of translated flows (conntrack).
#pragma once

#include <set>

#include "base/endpoint.h"

namespace hs {

// Forgets the UDP flows that are translated to these addresses, so that their next datagram is translated anew. A sender that
// never pauses would otherwise keep its flow to a replica that is gone.
void ForgetUdpFlowsTo(const std::set<IpAddress>& targets);

}  // namespace hs
