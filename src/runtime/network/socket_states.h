// Lists the TCP sockets of this network namespace, as sock_diag(7) describes. It needs no privileges.
#pragma once

#include <vector>

#include "base/result.h"
#include "core/door/connection_tracker.h"
#include "core/door/departed_clients.h"

namespace hs {

// Returns the sockets that are established or that this end has closed first. `with_closed` adds those in TIME-WAIT.
Result<std::vector<SocketState>> ListSocketStates(bool with_closed);

// Returns the connections that this end has not closed, each with the state that its other end must have.
Result<std::vector<SocketState>> ListPeerSocketStates();

// Returns the sockets in CLOSE-WAIT. The kernel leaves out all others.
Result<std::vector<PeerClosedSocket>> ListPeerClosedSockets();

// Returns how many connections wait to be accepted at a listener. One on all addresses counts with both families.
Result<std::uint32_t> AcceptQueueLength(const Endpoint& listener);

// Converts an address and a port of an inet_diag_sockid.
Endpoint DiagEndpoint(int family, const std::uint32_t* words, std::uint16_t port);

}  // namespace hs
