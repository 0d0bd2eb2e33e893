// Defines the routing table of a door, the reverse proxy on each box.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/endpoint.h"
#include "base/ids.h"
#include "base/reason.h"
#include "core/model/replica_address.h"
#include "core/model/workload.h"

namespace hs {

enum class ServerState : std::uint8_t { kReady = 0, kDrain = 1, kDown = 2 };

// One place a door can send a request to: a replica on this node, or the inbound listener of another node.
struct DoorServer {
  std::string name;  // A stable name, made from the id of the replica or node.
  Endpoint address;
  bool tls = false;  // true for another node's inbound listener
  // The port on which another node accepts forwarded TCP connections, or 0. Forwarded HTTP requests use the
  // port in `address`.
  std::uint16_t tcp_port = 0;
  std::uint32_t weight = 1;  // the number of replicas behind this server
  ServerState state = ServerState::kReady;
  std::uint16_t names_port = 0;  // The port on which another node accepts connections between services, or 0.
  bool other_zone = false;       // The server is a node in another zone.
  // This local replica gets no new requests because it was ejected as an outlier. It is not about to stop.
  bool ejected = false;
  friend bool operator==(const DoorServer&, const DoorServer&) = default;
};

// A container on any box, with the address of its own interface.
struct DoorReplica {
  NodeId node;
  ReplicaAddress address;
  bool reachable = true;  // The container's box is reachable.
  friend auto operator<=>(const DoorReplica&, const DoorReplica&) = default;
};

// One of two versions that run at once, and a place where it runs.
struct DoorVersion {
  SpecHash hash;
  std::string box{};      // the server of another box; empty: this box
  std::string replica{};  // the server of a replica on this box; empty: it has none
  friend bool operator==(const DoorVersion&, const DoorVersion&) = default;
};

struct DoorService {
  std::string name;
  std::optional<HttpRoute> http;
  std::vector<HttpRoute> more_routes;  // the routes in addition to `http`
  std::vector<RouteRule> route_rules;  // The list is sorted by route.
  RouteTls tls;                        // Applies to all routes.
  std::vector<PublishedPort> ports;
  // The replicas on this node, which receive the requests that other nodes forward.
  std::vector<DoorServer> local;
  // The targets of this node's reverse proxy: local replicas and other nodes.
  std::vector<DoorServer> servers;
  // These fields determine the service's DNS names, and which services may reach it.
  std::string stack;
  std::string short_name;            // the service's name within its stack
  std::vector<NetworkUse> networks;  // The list is sorted by name.
  // The service is a container, so connections go to whichever port the caller dialled.
  bool any_port = false;
  std::vector<InnerPort> inner_ports;
  bool dnsrr = false;
  HttpProtocol http_protocol = HttpProtocol::kHttp1;
  std::string sticky;
  std::vector<DoorReplica> replicas;  // the containers that have a network; sorted
  ReplicaIdentity identity{};
  // If this entry describes a numbered replica such as db-1, this is the name of the parent service (db). The
  // parent service has its own entry, which lists all its numbered replicas.
  std::string set{};
  bool may_sleep = false;
  bool holds = false;      // While no server is ready, requests are held and wake the service.
  std::uint16_t port = 0;  // the container's port for the routes that name no other
  bool compress = false;
  // None, or the outgoing and the incoming version of a rollout (core/door/door_versions.h).
  std::vector<DoorVersion> versions{};
  // Set during maintenance, with the addresses and networks that are still served.
  std::optional<std::vector<std::string>> maintenance{};
  friend bool operator==(const DoorService&, const DoorService&) = default;
};

struct DoorTable {
  std::vector<DoorService> services;  // The list is sorted by name.
  std::vector<NodeId> refused;        // The removed nodes, whose connections are refused. The list is sorted.
  // The boxes that route this proxy's requests while its agent is down (core/door/forwarders.h). The list is
  // sorted.
  std::vector<DoorServer> forwarders = {};
  // The fixed addresses of replicas (ReplicaIdentity), including those of replicas that do not run. Sorted.
  std::vector<std::uint32_t> reserved = {};
  bool leaving = false;  // This box drains or shuts down, so a load balancer should stop using it.
  friend bool operator==(const DoorTable&, const DoorTable&) = default;
};

const char* ToString(ServerState state);

inline bool TakesVisitors(const DoorService& service) { return service.http || !service.ports.empty(); }

// The hosts that a door serves over HTTPS.
struct DoorSites {
  std::map<std::string, std::string> certificates;  // by host, the certificate, its chain and its key, as PEM
  std::string thumbprint;  // the thumbprint of the ACME account's key (RFC 7638); empty: no account
  std::vector<Condition> problems = {};
  friend bool operator==(const DoorSites&, const DoorSites&) = default;
};

// Returns null if the table has no service of that name.
const DoorService* FindInDoor(const DoorTable& table, const std::string& name);

}  // namespace hs
