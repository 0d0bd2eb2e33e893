// What the kernel does with the traffic of containers, as nftables has it: one table for each agent.
//
// A connection to a service's virtual address goes to the proxy, whatever its port, if the caller may reach
// the service and the service has a replica that serves. Otherwise it is refused at once, as by a box on
// which nothing listens. Peers, which run the same image, need not wait until it serves.
// The chain `permitted` marks the connections that the table of call_rules.h may take from the proxy.
//
// A packet to the address of a replica passes if both ends are in the set of one network. Both boxes check that.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/endpoint.h"
#include "base/result.h"
#include "core/firewall/verdict.h"
#include "runtime/network/own_table.h"
#include "runtime/network/wires.h"

namespace hs {

// How an agent's private range is divided.
struct AddressPlan {
  static constexpr int kBits = 16;
  std::uint32_t first = 0;  // of the range
  Subnet Range() const { return {first, kBits}; }
  IpAddress Gateway() const { return AddressOf(first + 1); }  // the box itself
  Subnet Replicas() const { return {first, 17}; }
  Subnet Open() const { return {first, 18}; }                 // replicas that reach the outside
  Subnet Closed() const { return {first + (1U << 14), 18}; }  // those that do not
  Subnet Services() const { return {first + (1U << 15), 17}; }
  IpAddress Probed() const { return AddressOf(Services().first); }  // leads to the proxy, and to no service
  friend bool operator==(const AddressPlan&, const AddressPlan&) = default;
};

struct PublishedUdp {
  Endpoint at;          // of the box; no address: any of its own
  Endpoint to;          // of a replica
  bool onward = false;  // `to` is the same port of another box, which has one
  friend auto operator<=>(const PublishedUdp&, const PublishedUdp&) = default;
};

// A TCP port with `mode: host`.
struct HostPort {
  Endpoint at;               // of the box; no address: any of its own
  std::vector<Endpoint> to;  // its replicas, which get connections in turns
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

using Reach = std::pair<IpAddress, IpAddress>;  // a replica and a service

struct Rules {
  std::string table;   // hs_ and the node's id
  std::string bridge;  // hs- and the node's id
  AddressPlan plan;
  Endpoint proxy;                   // where connections to services go; none: nowhere
  bool forwards_only_ours = false;  // version 0.2 turned forwarding on for the whole box
  std::set<unsigned> restricted;  // indexes of the interfaces that forward for containers only (forwarding.h)
  bool keeps = false;  // a service has an address of version 0.2; else that range is free for other networks
  std::set<Reach> reach;
  std::set<Reach> peers;  // beside `reach`: the service does not serve yet, and this caller may call it
  // Services that reach each other at the addresses that they keep, without the proxy.
  std::set<Reach> direct;
  // Address that a service keeps -> its container here, which has another one.
  std::map<IpAddress, IpAddress> former;
  std::string carrier;                                      // the interface to containers of other boxes
  std::map<std::string, std::set<std::uint32_t>> networks;  // as in AddressMap
  std::set<std::uint32_t> far;                              // those of them on other boxes, and reserved ones
  // Addresses here that came with their replicas, so that `plan` does not say whether they reach the outside.
  std::set<std::uint32_t> brought_open;
  std::set<std::uint32_t> brought_closed;
  std::set<IpAddress> serving;
  std::vector<HostPort> host_ports;
  std::vector<firewall::ClosedPort>
      guarded_tcp;  // these senders go to the proxy, through the box's input rules
  std::vector<PublishedUdp> udp;
  // Packets that are led to a container bypass the box's input rules, so those rules are applied here.
  std::vector<firewall::ClosedPort> closed_udp;
  std::map<IpAddress, IpAddress> datagrams;      // service -> its replica here that gets UDP
  std::map<IpAddress, IpAddress> far_datagrams;  // without one: its replica on another box
  bool ipv6_only = false;                        // the box has no IPv4 default route, but one for IPv6
  friend bool operator==(const Rules&, const Rules&) = default;
};

// For `nft -f`: replaces the table in one step. Open connections stay.
std::string RenderRules(const Rules& rules);
// The part of it that restricts forwarding. Replaces that part alone.
std::string RenderRestriction(const Rules& rules);

void RemoveRules(const std::string& table);

// In a container's namespace: questions to the resolver's usual port go to this one.
Result<void> LeadResolverTo(std::uint16_t port);

// Brings the kernel from `before` to `after` without a program, where they differ only in the elements of sets. False: they
// differ in more, or the table is gone.
bool ChangeElements(OwnTable& table, const Rules& before, const Rules& after);
// The name of a network's set.
std::string SetOfNetwork(const std::string& network);

// Whether the kernel has the table: `nft flush ruleset` takes those of everybody.
bool HasTable(const std::string& table, bool both_families = false);

// Words for `nft -f`.
Result<void> LoadRules(const std::string& rules);

}  // namespace hs
