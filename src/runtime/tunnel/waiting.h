// Blocking steps with a deadline, on sockets that do not block. Each stream has a thread of its own.
#pragma once

#include <sys/socket.h>

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs::tunnel {

using Clock = std::chrono::steady_clock;
using Deadline = Clock::time_point;

// `events` as poll(2) takes them.
Result<void> Await(int socket, short events, Deadline deadline);
// `socket` is new, and does not block.
Result<void> Connect(int socket, const sockaddr* address, socklen_t size, Deadline deadline);
// `address`: a local address of tunnel_files.h.
Result<Fd> ConnectLocal(const std::string& address, Deadline deadline);
// Reads exactly these bytes.
Result<void> Expect(int socket, std::string_view bytes, Deadline deadline);

void SendAtOnce(int socket);
// A TCP socket is reset when it is closed, so that the other side sees no orderly end.
void ResetAtClose(int socket);
// After a failed call on a socket that does not block.
bool MustWait();
// With the words of errno.
std::unexpected<Error> SystemFailure();

}  // namespace hs::tunnel
