// Resets TCP connections of another process, which then reads ECONNRESET from them.
#pragma once

#include <sys/types.h>

#include <set>

#include "base/endpoint.h"

namespace hs {

// Resets those of the process's `descriptors` that are connected to `peer`. The process is paused meanwhile.
// False: the kernel refuses. pidfd_getfd(2) needs Linux 5.6, and the right to trace the process.
bool ResetSocketsOf(pid_t process, const std::set<int>& descriptors, const Endpoint& peer);

// The same for the connections that the process has accepted at `listener`, and has neither read from nor answered.
bool ResetUnansweredSocketsOf(pid_t process, const Endpoint& listener);

}  // namespace hs
