// homeostat pool: add, ls, rm and test, and the join that the agent runs for each new machine.
#pragma once

#include <CLI/App.hpp>

#include "app/cli/context.h"

namespace hs::install {

void AddPoolVerb(CLI::App& app, CliContext& context);

}  // namespace hs::install
