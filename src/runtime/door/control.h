// Talks to HAProxy without blocking: sends a line to its master socket, or has it check a configuration.
//
// Both are coroutines on an io_context; neither throws for what HAProxy or the box does wrong: errors are in words.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <string>

#include "base/result.h"
#include "base/time.h"
#include "runtime/os/run.h"

namespace hs {

// Sends one line to the master's command socket and returns all it answers until it closes.
boost::asio::awaitable<Result<std::string>> AskHaproxy(std::string socket_path, std::string line,
                                                       Duration timeout);

inline constexpr const char* kHaproxyMissing = "haproxy is not installed: apt-get install haproxy";
inline constexpr Duration kHaproxyStart = 20s;  // to read its configuration, at most

// Whether HAProxy takes this configuration; else its words.
boost::asio::awaitable<Result<void>> CheckHaproxyConfig(std::string binary, std::string path);

// Returns the cause for a run of HAProxy that was given kHaproxyStart and has failed.
std::string WhyHaproxyFailed(const ProgramEnd& end);

}  // namespace hs
