// One health probe, asynchronously: http, tcp or a command. Answers exactly once.
//
// If the address refuses and is another than 127.0.0.1, that with the same port is asked too: many programs
// listen on loopback only, and the replica's own node can reach them there. Where it answered is told. Not
// for a container with a network of its own: something else listens there.
//
// An agent that was stopped past a probe's deadline looks at what has arrived meanwhile before it calls it
// too late.
#pragma once

#include <functional>

#include "core/contract.h"
#include "runtime/os/spawn.h"

namespace boost::asio {
class io_context;
}

namespace hs {

using ProbeDone = std::function<void(ProbeResult)>;

// kHttp (2xx and 3xx are healthy) and kTcp. For other kinds: unhealthy, saying so.
void ProbeNetwork(boost::asio::io_context& io, const ProbeReplica& probe, bool loopback_too, ProbeDone done);

// kCommand: exit code 0 is healthy. At the timeout the program's input ends, upon which the shim kills the check and all
// that it started (app/shim/check.h). What is left a second later is killed from here. Returns what ends it so at once.
std::function<void()> ProbeCommand(boost::asio::io_context& io, const ProbeReplica& probe,
                                   SpawnRequest request, ProbeDone done);

}  // namespace hs
