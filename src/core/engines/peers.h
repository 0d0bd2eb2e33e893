// Which services may call each other before they are healthy.
//
// Three etcd become healthy together, so each has to reach the others before that. Other callers wait: the proxy accepts a
// connection before the replica does, which would mislead a script that waits for a port.
//
// Services of a stack that run the same image are peers on the networks that they have in common. Tags do not count: while a
// new version is rolled out, they differ. In the door's table peers share a further network. It has no effect on addresses.
#pragma once

#include <vector>

#include "core/model/document.h"
#include "core/model/door.h"

namespace hs {

// Adds the networks of peers. `services` are those of `wanted`, in the same order.
void ConnectPeers(const std::vector<DesiredService>& wanted, std::vector<DoorService>& services);

// Whether ConnectPeers added it.
bool IsOfPeers(const NetworkUse& use);
bool ArePeers(const DoorService& a, const DoorService& b);

// Has not been healthy since its start, and no other replica serves: it gets no requests, and its peers reach it by name.
inline bool IsStarting(const DoorServer& server) { return server.weight == 0; }

}  // namespace hs
