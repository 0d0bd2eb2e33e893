// Finds the TCP ports that a container listens on, without connecting to it.
//
// The kernel's tables also show a port on the container's own loopback, and the app logs no empty connection.
#pragma once

#include <sys/types.h>

#include <string_view>
#include <vector>

#include "base/endpoint.h"
#include "core/contract.h"

namespace hs {

// The listening sockets in the text of /proc/PID/net/tcp or tcp6 (proc_net(5)). Each has the address 127.0.0.1 if it is on
// loopback, and 0.0.0.0 otherwise.
std::vector<Endpoint> ParseListeners(std::string_view table);

// The answer to a probe of HealthKind::kNone (core/worker/port_wait.h). `own_network`: false where other programs listen in the
// same network, so that other ports say nothing.
ProbeResult LookAtListeners(const ProbeReplica& probe, pid_t process, bool own_network);

}  // namespace hs
