// The lines of both HAProxies that let a request or connection wait for a service that sleeps.
//
// What finds no server in its backend goes to a waiting backend instead. That begins a TLS handshake with the agent's gate
// (wake_gate.h), with the first backend as the server name. The gate closes the connection when that backend has a server.
// HAProxy then retries on a socket of its own, which leads to the first backend in the newest worker.
//
// Invariants:
//  1. These lines follow all rules that refuse a request, so a refused request wakes nothing.
//  2. No byte of a client passes the agent, and nothing here changes when a service sleeps or wakes.
//  3. Where no service may sleep, all of them are empty.
#pragma once

#include <string>
#include <string_view>

#include "runtime/door/names_config.h"
#include "runtime/door/wake_gate.h"

namespace hs {

std::string GateSocketPath(const DoorConfig& config);

// The door. Its map leads from the backends of services that may sleep to the waiting backend of their protocol.
std::string WaitsPath(const DoorConfig& config);
Routes WaitsOf(const DoorTable& table);
GateTable GateTableOf(const DoorTable& table);
bool HasSleepers(const DoorTable& table);
std::string RenderWaiting(const DoorTable& table, const DoorConfig& config);
// Lines of a frontend, before its first use_backend. `backend`: an expression for the backend that it would choose.
// `forwarders`: a backend that goes first if it has a server while the agent is down (forwarding.h); empty: none.
std::string RenderHttpWait(const DoorTable& table, const DoorConfig& config, std::string_view backend,
                           std::string_view forwarders = "");
std::string RenderTcpWait(const DoorTable& table, const DoorConfig& config, std::string_view backend,
                          std::string_view forwarders = "");

// The proxy between services. Every line without a server asks the gate, so that a line changes hands without a reload.
GateTable GateTableOf(const NamesTable& table);
std::string RenderWaiting(const NamesTable& table, const DoorConfig& config);
std::string RenderTcpWait(const NamesTable& table, std::string_view backend);

}  // namespace hs
