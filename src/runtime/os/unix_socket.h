// Unix sockets by their paths, which may be longer than the 107 bytes of an address. After a failure errno says why.
#pragma once

#include <sys/socket.h>

#include <string>
#include <string_view>

#include "runtime/os/fd.h"

namespace hs {

// A stream. `flags`: SOCK_NONBLOCK, or 0.
Fd ConnectUnix(const std::string& path, int flags = 0);
// For this user alone, in place of what is at `path`. It does not block. A stream socket listens.
Fd BindUnix(const std::string& path, int type);
// One datagram, without waiting. `file` goes with it; -1: none.
bool SendUnix(int socket, const std::string& path, std::string_view bytes, int file = -1);

}  // namespace hs
