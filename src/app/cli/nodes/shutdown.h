// `homeostat leave --shutdown`: what a box does before it reboots or is switched off.
//
// The agent moves the work away and stops the rest (core/worker/shutdown.h). Where there is no agent, or it does not answer,
// this program stops the replicas itself, in the same order. Neither way needs free disk space.
#pragma once

#include <filesystem>

#include "app/cli/context.h"

namespace hs {

// Returns when no replica of this box runs. `now`: no work moves first. Throws CliError.
void ShutDown(CliContext& context, bool now);

// Stops the replicas of a data directory that has no agent. False: SIGKILL did not end one of them.
bool StopReplicasIn(const std::filesystem::path& data);

}  // namespace hs
