// Sockets of the resolver: small, and without exceptions.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <string>

#include "runtime/os/fd.h"

namespace hs::dns {

struct Listeners {
  Fd udp;
  Fd tcp;
};
// In the network namespace that this file names; empty: the box's own. Either is none when that cannot be.
Listeners ListenIn(const std::string& netns, const std::string& address, int port);

// For each call that sends or receives.
void SetPatience(const Fd& socket, std::chrono::milliseconds patience);

// To a server's port 53, without waiting for it with UDP. A link-local address names its interface: fe80::1%eth0.
Fd ConnectTo(const std::string& server, int type, std::chrono::milliseconds patience);

// One message of DNS over TCP. False: the other end is gone or too slow.
bool SendWhole(const Fd& socket, const std::string& message);
bool ReceiveWhole(const Fd& socket, std::string& message);

}  // namespace hs::dns
