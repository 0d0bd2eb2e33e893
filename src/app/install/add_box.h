// Carries out an AddPlan on one box: installs, hands it a token of its own over ssh, and starts its node.
#pragma once

#include <string>

#include "app/install/outcomes.h"
#include "app/install/package_files.h"
#include "app/install/shell.h"
#include "core/install/plans.h"

namespace hs::install {

// Returns the id of the box's node. Throws CliError.
std::string AddBox(CliContext& context, const PackageFiles& files, Shell& shell, const Outcome& outcome,
                   const AddPlan& plan);

// Prints what the box needs for x-survive, and could not get.
void TellLacks(const Outcome& outcome, const Answer& answer);

}  // namespace hs::install
