// The files in DATA/network through which the agent and the carrier talk. Each is replaced whole. Unknown lines are skipped.
//
//   carrier   the agent's orders
//   keys      both secrets of the cluster, one after the other. It exists only while the cluster changes its keys
//   paths     which boxes answer, and what the carrier cannot do
//
// Addresses of containers are IPv4 in host byte order.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"

namespace hs {

inline constexpr const char* kCarrierKeysFile = "keys";

struct CarrierBox {
  NodeId id;
  Endpoint address;              // of its carrier
  bool old = false;              // version 0.2 or earlier
  bool dials_out = false;        // `address` is behind NAT: packets go to where its pings come from
  bool watched = false;          // it is pinged also while nothing is sent to it
  std::vector<NodeId> detour{};  // the relays that the agent uses, nearest first
  bool called = false;           // Each ping also asks it to confirm the callers of this box.
  // Not in the file:
  std::string name{};
  bool lost = false;  // it has been unreachable for so long that its calls are ended
  bool agent_down = false;
  friend bool operator==(const CarrierBox&, const CarrierBox&) = default;
};

struct CarrierTarget {
  NodeId box;
  std::string service;  // It is empty if only open connections still need the address.
  bool routed = true;   // false: that box shares this kernel, which reaches its bridge itself
  friend bool operator==(const CarrierTarget&, const CarrierTarget&) = default;
};

struct CarrierOrders {
  NodeId node;
  std::string via;    // the tun interface; empty: the box only relays
  bool kept = false;  // the box's own programs reach the addresses that services keep
  std::vector<CarrierBox> boxes;
  std::set<std::uint32_t> here;
  std::map<std::uint32_t, CarrierTarget> to;
  std::map<Endpoint, Endpoint> ports;  // published UDP: an IPv6 endpoint of the box -> where its datagrams go
  bool accepts_calls = false;          // The kernel translates calls by name that arrive from other boxes.
  friend bool operator==(const CarrierOrders&, const CarrierOrders&) = default;
};
std::string RenderOrders(const CarrierOrders& orders);
CarrierOrders ParseOrders(const std::string& text);

struct CarrierPaths {
  std::set<NodeId> answering;         // of those that are watched
  std::set<NodeId> silent;            // packets go there, and pings got no answer for 10 s
  std::vector<std::string> troubles;  // one line each
  // For each watched box, the addresses here from which it accepts calls by name.
  std::map<NodeId, std::set<std::uint32_t>> confirmed{};
  friend bool operator==(const CarrierPaths&, const CarrierPaths&) = default;
};
std::string RenderPaths(const CarrierPaths& paths);
CarrierPaths ParsePaths(const std::string& text);

// The routing table with the addresses on other boxes. Only packets from the agent's bridge use it.
inline std::uint32_t RouteTableOf(NodeId node) {
  return 0x68000000U | static_cast<std::uint32_t>(node.Prefix64() % 0xffffffU);
}
inline constexpr unsigned char kCarrierRouteProtocol = 104;  // marks its routes; rtnetlink(7)

}  // namespace hs
