// Finds the address that a box announces, also when its network comes up after the agent.
#pragma once

#include <optional>

#include "base/endpoint.h"
#include "runtime/crypto/data_dir.h"

namespace hs {

// Blocks for up to 20 s while the box has no address in the network of its last start.
// Returns the address of that start if it came meanwhile, and the default route still leads through another uplink.
std::optional<IpAddress> AwaitNetwork(const DataDir& directory);

// As OwnEndpointFor. Without a default route, or in place of a link-local address, it takes that of the last start if the box has it.
Endpoint StartEndpointFor(const DataDir& directory, const Endpoint& listen);

// Keeps the address for the next start, unless it is a loopback address.
void RememberAddress(const DataDir& directory, const IpAddress& ip);

}  // namespace hs
