// Secrets from the command line: they go to the cluster, and nothing prints them.
#pragma once

#include <string>

#include "app/cli/context.h"

namespace hs {

// Returns what the cluster says of it.
std::string PutSecret(CliContext& context, const std::string& name, const std::string& text);

}  // namespace hs
