// Ends what waits on a server that is down, so that HAProxy repeats it at another server.
//
// HAProxy repeats a request that it has sent when the session is shut down. A session that is still connecting loses its
// client instead, without an answer. So that one is left to `timeout connect`, after which HAProxy tries another server.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace hs {

// With BACKEND/SERVER behind it.
inline constexpr std::string_view kShutdownSessions = "shutdown sessions server ";

// The commands that end the established sessions of `server` (BACKEND/SERVER). `listing` is the answer to `show sess`.
std::vector<std::string> ShutdownCommands(std::string_view listing, std::string_view server);

// `worker` addresses a process on the master's socket, such as "@1". Fails only if HAProxy does not answer.
boost::asio::awaitable<Result<void>> ShutdownSessions(std::string socket_path, std::string worker,
                                                      std::string server, Duration timeout);

}  // namespace hs
