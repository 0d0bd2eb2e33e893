// Bridges, namespaces and the wires between them.
//
// Picture a switch with one socket for each replica: the wire's far end is the replica's eth0. The sockets do
// not talk to each other (isolated ports), only to the box.
//
// Blocks for some milliseconds; to be called from threads that may. Needs root, and says so.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"

namespace hs {

// Part of IPv4: `bits` of `first` are common to all.
struct Subnet {
  std::uint32_t first = 0;  // host byte order
  int bits = 32;
  friend auto operator<=>(const Subnet&, const Subnet&) = default;
  bool Overlaps(const Subnet& other) const;
  std::string ToString() const;  // 10.77.0.0/16
};
std::uint32_t NumberOf(const IpAddress& ip);  // of an IPv4 address
IpAddress AddressOf(std::uint32_t number);

struct UsedSubnet {
  Subnet subnet;
  bool by_agent = false;  // of this kernel, for its containers: its interface is called hs-...
};
// What this box's interfaces and routes use, other than the interface `except`. Default routes use nothing,
// also where a VPN writes one as two halves.
Result<std::vector<UsedSubnet>> SubnetsInUse(const std::string& except);

inline constexpr int kUsualMtu = 1500;

struct DefaultRoute {
  std::string interface;  // of the route to the Internet; empty: there is none
  int mtu = kUsualMtu;    // of that route; without one, the smallest of the interfaces with an address
};
DefaultRoute FindDefaultRoute();

// Makes the bridge with this address where it is missing. True: it was.
Result<bool> MakeBridge(const std::string& name, const IpAddress& address, int bits);
// MakeBridge, which also adds the route to the bridge's range if that is missing.
Result<void> RestoreBridge(const std::string& name, const IpAddress& address, const Subnet& range);
void RemoveLink(const std::string& name);

// A namespace with nothing but its loopback, kept by the file `path`.
Result<void> MakeNamespace(const std::string& path);
// The processes in it keep it until they end; its wire goes with it.
void RemoveNamespace(const std::string& path);
bool IsNamespace(const std::string& path);

// Runs it where this file names, on a thread of its own; programs that it starts run there too.
Result<void> InNamespaceOf(const std::string& path, const std::function<Result<void>()>& work);

struct Wire {
  std::string netns;    // path
  std::string bridge;   // of this box
  std::string outside;  // the wire's end on the bridge: at most 15 characters, unique on the box
  IpAddress address;    // inside, of eth0
  int bits = 16;        // 32: the box gets a route to this address alone
  IpAddress gateway;
  int mtu = kUsualMtu;  // of eth0; with a smaller one the box gets a route to this address alone
  bool routed = false;  // gets a route of its own, in place of one that another agent on this kernel has left
};
Result<void> PlugIn(const Wire& wire);
// Puts an existing wire back on its bridge, with its route.
Result<void> RestoreWire(const Wire& wire);
// Returns the MTU of the wire's end in this namespace, if it has one.
std::optional<int> MtuInside(const std::string& netns);

// What PlugIn made for an address alone.
void RemoveRoute(const std::string& bridge, const IpAddress& address);

}  // namespace hs
