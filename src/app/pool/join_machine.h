// Joins one machine of a pool with the steps of `nodes add`, and without a person to ask.
#pragma once

#include <string>

#include "app/cli/context.h"
#include "core/install/pool_plans.h"

namespace hs::install {

// Returns the id of its node once its agent runs. kRefuse: no retry can help.
Result<std::string> JoinPoolMachine(CliContext& context, const MachineToJoin& machine);

}  // namespace hs::install
