// A way out by IPv6 for containers whose network has `enable_ipv6`, and for those on a box without IPv4.
//
// A container gets a private address (RFC 4193), which the box translates to its own. Containers reach each other by IPv4 only.
//
// The kernel has one switch for forwarding IPv6. Where it is off, the agent sets it to 2, which marks it as in forwarding.h,
// and drops other traffic. Interfaces that follow router advertisements are first set to do so while they forward.
#pragma once

#include <string>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/result.h"
#include "runtime/network/own_table.h"

namespace hs {

// In a /64 that follows from the node's id; `ipv4` is its end.
IpAddress Ipv6Of(NodeId node, const IpAddress& ipv4);

// Whether the box has an address other than loopback, link-local and those of agents.
bool BoxHasIpv6();
// Whether the box has a default route for IPv6 and none for IPv4. Sends nothing.
bool BoxHasOnlyIpv6();

// Gives eth0 of the namespace this address and a default route.
Result<void> PlugInIpv6(const std::string& netns, const IpAddress& address, const IpAddress& gateway);

// Keeps the bridge's address, the rules in `inet TABLE`, and forwarding. Blocks while nft runs; not thread-safe.
class Ipv6WayOut {
 public:
  // Runs no program while nothing has changed.
  Result<void> Keep(const std::string& table, const std::string& bridge, const IpAddress& gateway);
  // Also what an earlier agent made.
  void Remove(const std::string& table);

 private:
  std::string loaded_;
  OwnTable table_;
};

}  // namespace hs
