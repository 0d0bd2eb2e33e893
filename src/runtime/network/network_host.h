// The network of this box's containers: a namespace, an address and names for each replica.
//
// Each replica is wired to its box alone. The box passes calls by name to the proxy or translates them
// (kernel_calls.h). It routes packets for the address of a replica on a common network,
// over the carrier (carrier/carrier.h) where that is on another box.
//
// Invariants:
//  1. An address belongs to a replica from Attach to Detach, over restarts of the replica and of the agent. A
//     service's virtual address on this box never changes while somebody may remember it.
//  2. The range of addresses is the agent's own: no other route, interface or agent on this kernel has it. It
//     is kept on disk, as is everything that a later agent needs.
//  3. Nothing stops when the agent does: wires, rules, the resolver and the proxy go on.
//
// Attach, Detach and Scan block for some milliseconds and may be called from any thread but the agent's loop.
// Needs root, iproute's kernel parts and nft; the error says what is missing. Decides nothing about who runs
// where.
#pragma once

#include <filesystem>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/reason.h"
#include "base/result.h"
#include "core/model/door.h"
#include "core/model/workload.h"
#include "runtime/door/names_config.h"
#include "runtime/network/carrier/files.h"
#include "runtime/network/kernel_changes.h"
#include "runtime/network/wires.h"

namespace hs {

class CallMeter;

struct NetworkOptions {
  std::filesystem::path dir;  // DATA/network
  NodeId node;
  std::filesystem::path resolver;   // the program homeostat-resolver; empty: names are not looked up
  std::uint16_t outbound_port = 0;  // NamesConfig::outbound_port; 0: no service is reached by name
  std::string proxy_config{};       // the file of the proxy between services
  IpAddress published_at{};         // where it opens ports that name no address
  std::optional<Subnet> range{};    // of 16 bits or less, in which the box takes its range; none: it chooses
};

struct Attachment {
  std::filesystem::path netns;        // for the runtime's `linux.namespaces`; empty: the box's own network
  IpAddress address;                  // where the box reaches the replica; none with `network_mode: none`
  std::filesystem::path hosts;        // to be mounted at /etc/hosts
  std::filesystem::path resolv_conf;  // to be mounted at /etc/resolv.conf
};

class NetworkHost {
 public:
  explicit NetworkHost(NetworkOptions options);
  ~NetworkHost();  // the network stays
  NetworkHost(const NetworkHost&) = delete;
  NetworkHost& operator=(const NetworkHost&) = delete;

  // Before each start of a container. Again for the same replica: the same namespace, and its address unless that clashes.
  // `hostname`: what the replica calls itself.
  Result<Attachment> Attach(ReplicaId id, const ServiceSpec& spec, const std::string& hostname);
  // When the replica is forgotten, not at each of its ends.
  void Detach(ReplicaId id);
  // After a start of the agent: keeps what belongs to these replicas, removes the rest.
  void Scan(const std::set<ReplicaId>& living);

  // Who serves where, all of it each time: from now on names and rules here are those of `table`. Answers
  // what the proxy between services has to know. `problem`: why callers of this box do not reach it; empty:
  // they do, or there are none.
  NamesTable Name(const DoorTable& table, std::string& problem);
  // All members, and the ways to them. `relayed`: the agent has passed datagrams on for others since the last call.
  void See(std::vector<CarrierBox> boxes, bool relayed);
  // Replicas whose address belongs to one on another box, each once. The next Attach gives them another one.
  std::vector<ReplicaId> TakeClashing();
  // The proxy has these services now: callers get through. Until then they are refused, as where nobody
  // serves.
  void Open(const std::set<std::string>& services);
  // With false, the proxy carries all new calls from and to this box.
  void EnableKernelCalls(bool enabled);
  // Returns whether the replica has open calls that the proxy does not carry.
  bool HasKernelCalls(ReplicaId id);
  // Records that the proxy has applied the newest table.
  void RecordProxyCurrent();
  CallMeter& call_meter();
  // For good (the node leaves): no replica, bridge, rule or resolver of this agent stays.
  void Clear();
  // Restores the rules, routes and interfaces that another program has changed. Follows changes of the box's firewalls and
  // resolv.conf, and starts the resolver if it has ended.
  void Repair(const KernelChanges& changes = {});
  // Probes one round of paths (core/network/path_watch.h), and may block for seconds. The containers of the services in
  // `self_filtering` may have a firewall of their own, so no probe starts or ends there.
  void Probe(const std::set<std::string>& self_filtering, const std::stop_token& stop);
  // What keeps the containers' traffic from passing, with the remedy. Does not block; for any thread.
  std::vector<Condition> Troubles() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace hs
