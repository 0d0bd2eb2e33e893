// Routes by which containers reach each other: always by way of their box, whose rules then apply.
//
// Addresses on other boxes are in a routing table that only packets from the agent's bridge use. So they hide nothing from
// the box itself, also where it has a network with the same range.
#pragma once

#include <cstdint>
#include <string>

#include "base/result.h"
#include "runtime/network/wires.h"

namespace hs {

// In the namespace: its neighbours in `subnet` are reached through the gateway. The netmask of eth0 stays. Idempotent.
Result<void> RouteNeighboursByBox(const std::string& netns, const Subnet& subnet, const IpAddress& gateway);

// Adds or removes the rule by which packets from the bridge look into this table first. Idempotent.
Result<void> RouteFromBridge(const std::string& bridge, std::uint32_t table, bool add);

}  // namespace hs
