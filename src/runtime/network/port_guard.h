// Lets only the cluster's own boxes connect to the ports of this box's plain processes.
//
// A table of nftables for each agent, `hsp_` and the node's id, beside the one for containers (rules.h). What it keeps out is
// dropped, not refused: the cluster takes a refused port for proof that a replica is gone. Rules outlive the agent, as
// replicas do, and come back after `nft flush ruleset`.
//
// Containers leave their box with its address. So the table also gives their connections to doors and plain processes the
// source ports by which other boxes know them (core/network/container_ports.h).
//
// Calls return at once; nft runs on a thread of its own. Boxes that share a machine have an address each.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <memory>
#include <set>
#include <string>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/time.h"
#include "runtime/network/own_table.h"

namespace hs {

struct GuardedPorts {
  std::string table;
  IpAddress box;                // where the processes are to listen
  std::set<IpAddress> members;  // which may connect
  std::set<std::uint16_t> closed;
  std::set<Endpoint> doors{};  // of all members
  bool containers = false;     // this box may have some
  bool high_ports = false;     // its kernel gives the containers' source ports to processes too
  friend bool operator==(const GuardedPorts&, const GuardedPorts&) = default;
};

// For `nft -f`: replaces the table in one step.
std::string RenderGuard(const GuardedPorts& ports);

class PortGuard {
 public:
  PortGuard(NodeId node, IpAddress box);
  ~PortGuard();  // the rules stay

  // Why it cannot do its work here, in words. Empty: it can, or nobody outside reaches this address.
  std::string WhyNot() const;
  void Apply(Time now, std::set<IpAddress> members, std::set<std::uint16_t> closed, std::set<Endpoint> doors,
             bool containers);
  // The node leaves for good.
  void Remove();

 private:
  GuardedPorts ports_;
  Time look_at_{};
  OwnTable table_;  // Only the thread uses it.
  boost::asio::thread_pool thread_{1};
};

}  // namespace hs
