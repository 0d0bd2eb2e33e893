// The verbs that install Homeostat on boxes over ssh. Their callbacks throw CliError.
#pragma once

#include <CLI/App.hpp>

#include "app/cli/context.h"

namespace hs::install {

void AddNodesAddVerb(CLI::App& nodes, CliContext& context);
void AddUpgradeVerb(CLI::App& app, CliContext& context);

}  // namespace hs::install
