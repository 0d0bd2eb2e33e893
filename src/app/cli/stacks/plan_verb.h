// `homeostat plan`: what a deploy would do.
#pragma once

#include "app/cli/context.h"
#include "app/cli/stacks/compose_file.h"

namespace hs {

// Prints it. The exit code becomes 2 when anything would change.
void ShowPlan(CliContext& context, const ComposeSources& sources);

}  // namespace hs
