// Reads the kernel's notifications, and finds those that may mean damage to this agent's tables, routes or interfaces.
#pragma once

#include <set>
#include <string>

#include "base/ids.h"
#include "runtime/os/fd.h"

namespace hs {

struct KernelChanges {
  bool urgent = false;          // The repair should not wait for its timer.
  bool bridge = false;          // The bridge has gone, or has lost its state, its address or a route.
  std::set<std::string> wires;  // the veths that have gone, are down, or are no isolated port of their bridge
};

Fd SubscribeToTableChanges();
Fd SubscribeToRouteChanges();

// Each reads all that waits in a socket of the function above. Lost notifications count as damage.
void ReadTableChanges(int socket, NodeId node, KernelChanges& changes);
void ReadRouteChanges(int socket, NodeId node, KernelChanges& changes);

}  // namespace hs
