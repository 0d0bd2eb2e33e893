// Routes the packets of calls (call_rules.h) straight into a container's veth, past the bridge.
//
// With bridge-nf-call-iptables, the kernel bridges a translated packet whose route leads back to its bridge.
// The bridge's isolated ports would drop it.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "base/ids.h"
#include "runtime/network/rules.h"

namespace hs {

std::uint32_t CallRouteTableOf(NodeId node);

struct CallPort {
  unsigned index = 0;                       // of the veth's end on the box
  std::array<unsigned char, 6> hardware{};  // the MAC address of its end in the container
};
Result<CallPort> FindCallPort(const std::string& wire, const std::string& netns);

// Adds or renews the route to a container's address. The kernel deletes it together with the veth.
Result<void> RouteCallsTo(NodeId node, std::uint32_t address, const CallPort& port);

// Adds or deletes two routing rules. One selects those routes. The other drops calls from other boxes while
// the nftables table is missing, since a container would answer an untranslated packet with a reset.
Result<void> SetCallRoutingRules(NodeId node, const Rules& rules, bool add);

}  // namespace hs
