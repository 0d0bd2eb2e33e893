// The verbs `context` and `nodes label`. Their callbacks throw CliError.
#pragma once

#include "app/cli/context.h"

namespace CLI {
class App;
}

namespace hs {

void AddContextVerb(CLI::App& app, CliContext& context);
void AddLabelVerb(CLI::App& nodes, CliContext& context);

}  // namespace hs
