// The addresses, logins and configuration of this box's nats-server. Pure functions.
//
// All addresses are on the loopback, at an IP that follows from the node's id. So several nodes can share a machine, and
// NATS_URL is the same in a container and beside it.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/bus/bus.h"
#include "runtime/bus/nats_client.h"

namespace hs {

struct BusAddresses {
  std::string front;         // where the tunnel leads to any server
  std::string second_front;  // the same; see bus_fronts.h
  std::string clients;       // of this box's server
  std::string routes;
};
BusAddresses BusAddressesOf(NodeId self);
// Where the tunnel of `self` leads to the route port of `peer`.
std::string BusRouteAddress(NodeId self, NodeId peer);

BusLogin LoginOfService(const BusStack& stack, const std::string& service);
// May subscribe to the cluster's events, which are in an account of their own, and do nothing else.
BusLogin LoginOfListener(const BusStack& stack, const std::string& service);
// May subscribe to the stack's subjects.
BusLogin LoginOfCounter(const BusStack& stack);
// May publish the cluster's events.
BusLogin LoginOfReporter(const BusSettings& settings);

struct NatsConfig {
  std::string text;
  // Of the system account. Its name holds a digest of the rest, so a server that accepts it has loaded this text.
  BusLogin system;
};
// Every stack has an account, also while its users are in that of another one. Accounts in `closed` get no users.
NatsConfig RenderNatsConfig(const BusSettings& settings, NodeId self, const std::vector<NodeId>& peers,
                            const std::set<std::string>& closed = {});
// Those of stacks, in a text of RenderNatsConfig.
std::set<std::string> AccountsIn(const std::string& text);

}  // namespace hs
