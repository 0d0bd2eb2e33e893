// `homeostat address`: floating addresses, each held by one healthy door.
#pragma once

#include <CLI/App.hpp>

#include "app/cli/context.h"

namespace hs {

void AddAddressVerb(CLI::App& app, CliContext& context);

}  // namespace hs
