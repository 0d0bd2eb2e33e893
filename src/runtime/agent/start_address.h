// Finds the address that a box announces, also when its network comes up after the agent.
#pragma once

#include "base/endpoint.h"
#include "runtime/crypto/data_dir.h"

namespace hs {

// Blocks for up to 20 s while the box has no address in the network of its last start.
void AwaitNetwork(const DataDir& directory);

// As OwnEndpointFor. It takes the address of the last start if the box has that, and no link-local one in its place.
Endpoint StartEndpointFor(const DataDir& directory, const Endpoint& listen);

// Keeps the address for the next start, unless it is a loopback address.
void RememberAddress(const DataDir& directory, const IpAddress& ip);

}  // namespace hs
