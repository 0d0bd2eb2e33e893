// `homeostat logs`: prints the logs of services, replicas and stacks, and says on standard error what is missing.
#pragma once

#include "app/cli/verbs.h"

namespace hs {

void AddLogsVerb(CLI::App& app, CliContext& context);

}  // namespace hs
