// The door's files and ports on this box: small synchronous helpers, none of which can block for long.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/door/config.h"

namespace hs {

Result<void> MakeFolder(const std::string& path);  // mode 0700
// DoorConfig::dir, which workers may enter.
Result<void> MakeWorkersFolder(const DoorConfig& config);
// `haproxy`, as Debian's package makes it, else `nobody`; none where this process may not become another.
WorkerUser FindWorkerUser();

// Why a listener cannot be opened there, in words; empty when it can. `beside_haproxy`: one of HAProxy's on every address
// is no obstacle.
std::string WhyNotBindable(const Endpoint& endpoint, bool beside_haproxy = false);

// Whether somebody accepts on a Unix socket now.
bool IsListening(const std::string& socket_path);

// The master process that runs this configuration, by its pid file and command line; 0 when there is none.
pid_t RunningMaster(const DoorConfig& config);

// All processes that run it, masters and workers, whoever started them.
std::vector<pid_t> ProcessesOf(const DoorConfig& config);

// See HaproxyDoor::Prepare.
Result<DoorPorts> ChoosePorts(const DoorConfig& config);

// The most connections that the limit on open files allows, at most `wish`.
std::uint32_t ConnectionsWithinLimit(std::uint32_t wish);

// Places that other programs have, with words for each in `problems`. `ours` are known to be HAProxy's.
std::set<Endpoint> PortsOfOthers(const std::vector<DoorBind>& binds, const std::set<Endpoint>& ours,
                                 std::vector<Condition>& problems);

}  // namespace hs
