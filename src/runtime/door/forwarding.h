// The part of HAProxy's configuration by which a door without its agent lets other boxes route its requests.
//
// HAProxy checks its agent once a second (agent_socket.h). While that is silent, it checks its forwarders
// (core/door/forwarders.h), and sends each request to one whose agent answers. That box routes by its own table:
//
//   door -> agentless_KIND -> forward_KIND -> TLS -> inbound -> peer:KIND -> routed -> b_SERVICE
//                          -> routed -> b_SERVICE       (by the last table, if the forwarder refuses)
//
// Invariants:
//  1. A request is forwarded at most once, and only after this door's routes and rules were applied to it.
//  2. Without a forwarder that answers, the door serves by its last table. Released versions never answer.
//  3. An agent's return cuts no request. While the agent answers, no check leaves the box.
//  4. Forwarders change by run-time commands, like other servers.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/model/door.h"
#include "runtime/door/commands.h"
#include "runtime/door/config.h"

namespace hs {

inline constexpr std::string_view kAgentAnswer = "up";
std::string AgentSocketPath(const DoorConfig& config);

// Whole sections, for both sides.
std::string RenderForwarding(const DoorTable& table, const DoorConfig& config);

// Of a frontend of HTTP, before its last `use_backend`. txn.way is set.
std::string RenderForwardChoice(const DoorTable& table);
// Of the frontend of a service's TCP port. A connection cannot be tried again, so a box with a replica keeps its own table.
std::string RenderTcpForwardChoice(const DoorService& service);

// Of an inbound listener: what its list of ALPN names ends with, and its first `use_backend`.
std::string_view ForwardedAlpnNames(bool tcp);
inline constexpr std::string_view kForwardedRule =
    "  use_backend %[ssl_fc_alpn] if { ssl_fc_alpn -m beg peer: }\n";

// `backends`, and those of the table's forwarders.
Backends WithForwarders(Backends backends, const DoorTable& table);
bool IsForwardBackend(const std::string& backend);
// The words after the name of a server of such a backend.
std::string ForwarderWords(const std::string& backend, const std::string& name, const ServerRun& server,
                           const DoorConfig& config);

}  // namespace hs
