// The HAProxy that carries connections between services: its configuration as a pure function of who serves
// where.
//
// Intuition: a telephone exchange with numbered lines. A caller dials a service's virtual address; the
// exchange looks up the line, c_N, and connects it to a replica here, or to the exchange of another box. That
// one sees which service is meant and connects it on its own line s_N, which has the replicas of that box
// only.
//
// Invariants:
//  1. The port that the caller asked for is the port that a container is asked on, whichever it is, unless the
//     service has another one for that number. A plain process is asked where it listens.
//  2. Another box learns service and port from the TLS server name, PORT-SERVICE.NODE, which the handshake
//     proves unchanged. The node's certificate for this purpose is good for every name below its id.
//  3. Lines are spare backends: a new service takes one by run-time commands. Only more lines need a reload,
//     and an old worker stays until its last connection has ended.
//  4. Published TCP ports of containers lead to the same lines, so no deploy cuts their connections either.
//  5. No idle connection is cut. Keepalive finds out when the other end is gone.
//  6. A caller's connection goes to a near replica while that has room (core/door/near_replicas.h). If it fails there, it
//     is tried on any other. Published ports prefer none.
//  7. The table kCallsTable counts connections and bytes under ADDRESS/LINE, with the caller's address.
//
// A HAProxy of its own, beside the door's: reloads of the door cut nothing here, and a crowd at the door
// leaves room for calls between services.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "runtime/door/commands.h"
#include "runtime/door/config.h"

namespace hs {

inline constexpr const char* kCallsTable = "calls";

struct NamesConfig {
  // `certificate_pem` is for the names below this node's id too, and for calls to others: servers that are
  // added at run time can only use a certificate that is loaded.
  DoorConfig haproxy;  // its door: the address on which ports are published, and the one port that is taken
  bool publishes = true;            // this box has a door
  std::uint16_t inbound_port = 0;   // where other boxes call
  std::uint16_t outbound_port = 0;  // where this box's callers arrive, on their gateway's address
};

struct NamedService {
  std::string name;        // unique in the cluster
  std::uint32_t line = 0;  // from 1; another service gets it only when no caller can remember it
  IpAddress address;       // virtual, of this box; none: nobody calls from here
  bool any_port = false;   // else each replica is asked where it listens
  std::vector<DoorServer> local;
  std::vector<DoorServer> servers;
  std::vector<PublishedPort> ports;  // of the box, that are carried here
  std::vector<InnerPort> inner_ports;
  bool may_sleep = false;
  bool holds = false;  // as in DoorService
  friend bool operator==(const NamedService&, const NamedService&) = default;
};

struct NamesTable {
  IpAddress gateway;  // where callers of this box arrive; none: there are none
  std::vector<NamedService> services;
  std::vector<NodeId> refused;   // removed nodes
  std::set<std::string> busy{};  // services of which no replica is preferred
  // By service, the container's port to which the door sends requests. A published port that leads there may overflow into
  // the door (overflow.h).
  std::map<std::string, std::uint16_t> http_ports{};
  friend bool operator==(const NamesTable&, const NamesTable&) = default;
};

std::string LinesPath(const NamesConfig& config);     // virtual address -> line
std::string ServicesPath(const NamesConfig& config);  // service, as in a server name -> line
// box/LINE and zone/LINE -> how many replicas that group has; GROUP/LINE/K -> the server of the one with number K
std::string NearPath(const NamesConfig& config);
Routes NearOf(const NamesTable& table);
Routes LinesOf(const NamesTable& table);
Routes ServicesOf(const NamesTable& table);
Routes RefusedOf(const NamesTable& table);

// What is published on this box, in words for people. Sorted; one that is only for boxes with a replica is
// left out elsewhere.
std::vector<DoorBind> NamedBinds(const NamesTable& table, const NamesConfig& config);

// With at least `lines_min` lines, and without the published ports in `taken`, which another program has.
std::string RenderNames(const NamesTable& table, const NamesConfig& config, std::uint32_t lines_min,
                        const std::set<Endpoint>& taken = {});
std::uint32_t LinesIn(const std::string& rendered);

// The name of a server among those that callers of `service` are sent to.
std::string CalledServerName(const NamedService& service, const DoorServer& server);
Backends NamedBackendsOf(const NamesTable& table);
std::string NamedServerWords(const std::string& name, const ServerRun& server, const NamesConfig& config);

// Whether a replica can be reached, here or elsewhere, or callers wait for one.
bool IsServed(const NamedService& service);

}  // namespace hs
