// The verb `backup cluster`. Its callback throws CliError.
#pragma once

#include <CLI/App.hpp>

#include "app/cli/context.h"

namespace hs {

void AddClusterBackupVerb(CLI::App& backup, CliContext& context);

// Asks a route that boxes before version 0.6 lack. Throws CliError.
std::string GetFromRecoveryRoute(CliContext& context, const std::string& path);

}  // namespace hs
