// The user and the stop signal of a replica, from their names in the compose file.
#pragma once

#include <sys/types.h>

#include <string>

#include "base/result.h"

namespace hs {

// The user a replica runs as, in the form the shim takes: "UID:GID:GROUP,GROUP", or "-" for the agent's own.
struct RunAs {
  std::string words = "-";
  uid_t uid = static_cast<uid_t>(-1);
  gid_t gid = static_cast<gid_t>(-1);
};
// Accepts "", NAME, UID, NAME:GROUP and UID:GID, as Compose does.
Result<RunAs> ResolveUser(const std::string& user);

// Number of a signal by name ("SIGTERM", "TERM") or digits; 0 when there is no such signal.
int SignalNumber(const std::string& name);

}  // namespace hs
