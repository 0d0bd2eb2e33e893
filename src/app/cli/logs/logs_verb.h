// `homeostat logs`: prints the logs of services, replicas and stacks, and says on standard error what is missing.
#pragma once

#include "app/cli/verbs.h"

namespace hs {

void AddLogsVerb(CLI::App& app, CliContext& context);

// The value of --since; 0 for none. Throws CliError.
WallMs LogsSince(const std::string& text);

}  // namespace hs
