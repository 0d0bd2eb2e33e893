// Finds the address that a box announces, also when its network comes up after the agent.
#pragma once

#include "base/endpoint.h"
#include "runtime/crypto/data_dir.h"

namespace hs {

// A box that had an address at its last start, and has none now, blocks for up to 20 s. Then its work starts without a network.
void AwaitNetwork(const DataDir& directory);

// As OwnEndpointFor. Without a default route, it takes the address of the last start if the box has that.
Endpoint StartEndpointFor(const DataDir& directory, const Endpoint& listen);

// Keeps the address for the next start, unless it is a loopback address.
void RememberAddress(const DataDir& directory, const IpAddress& ip);

}  // namespace hs
