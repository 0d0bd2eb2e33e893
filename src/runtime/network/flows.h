// Ends what the kernel keeps for ends that are gone: translated flows (conntrack), and connections (sock_diag(7)).
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"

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

// The conntrack entry of a TCP connection.
struct CallFlow {
  Endpoint caller, asked;    // the two ends, as the caller sees them
  Endpoint server, seen_as;  // the two ends, as the server sees them
  std::uint32_t mark = 0;
  bool established = false;
  std::string key;  // the original tuple, as netlink attributes
};

// Lists the entries whose mark has the value `mark` in the bits of `mask`.
Result<std::vector<CallFlow>> ListCallFlows(std::uint32_t mark, std::uint32_t mask);
void ForgetCallFlows(const std::vector<CallFlow>& flows);
// Turns conntrack's window check off for the open TCP connections that match. After a time without rules, conntrack guesses the
// windows from the next packets. If those are retransmissions, it finds all later packets invalid, and the connection hangs.
void SkipWindowChecks(const std::function<bool(const CallFlow&)>& matches);

using SocketEnds = std::pair<Endpoint, Endpoint>;  // local and remote
// Aborts these TCP connections of the thread's network namespace, unless the remote end has closed them.
// Their process gets ECONNABORTED.
void AbortConnections(const std::set<SocketEnds>& connections);
bool CanAbortConnections();

}  // namespace hs
