// What is started for a plain process and for its health command: the shim with its words and environment.
#pragma once

#include <cstdint>
#include <filesystem>
#include <string>
#include <vector>

#include "core/model/workload.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"
#include "runtime/process/environment.h"
#include "runtime/process/run_as.h"

namespace hs {

struct LaunchPlace {
  std::filesystem::path shim;
  std::filesystem::path dir;  // of the replica
  RunAs run_as;
  std::filesystem::path cgroup;  // empty: none
  std::uint64_t open_files = 0;  // soft limit; 0: as the agent's
  ReplicaFacts facts;
  std::filesystem::path secrets;  // of the replicas of this box; empty: none
  std::string group;              // container/groups.h: for its limits, if it has some
  pid_t holder = 0;               // the replica's shim, once it runs
};

// Whether it has groups as in container/groups.h.
inline bool IsGrouped(const ServiceSpec& spec) { return spec.container || spec.limits != Limits{}; }

struct ShimStart {
  pid_t pid = 0;
  Fd status;  // what it says of the start
};
// `lock`: of the replica's directory; the shim's from here on.
Result<ShimStart> StartShim(SpawnRequest request, Fd lock);

// `names`: what it sees as its /etc/resolv.conf; empty: the box's own. `binds`: what it finds in the box's file system
// besides (app/shim/binds.h).
Result<SpawnRequest> ReplicaRequest(const ServiceSpec& spec, const LaunchPlace& place,
                                    const std::filesystem::path& names = {}, const std::string& binds = {});
// A command in the same place and as the same user. `how`: --run or --exec, as the shim has it.
SpawnRequest BesideRequest(const char* how, const ServiceSpec& spec, const LaunchPlace& place,
                           const std::vector<std::string>& command);

// The service with another working directory. A relative one counts from the service's own; an empty one changes nothing.
ServiceSpec StartingIn(ServiceSpec spec, const std::string& directory);
// Each NAME=VALUE replaces the variable of that name.
void SetVariables(SpawnRequest& request, const std::vector<std::string>& variables);

}  // namespace hs
