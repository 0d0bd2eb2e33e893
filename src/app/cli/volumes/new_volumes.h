// Warns after a deploy if a new volume starts empty beside backups (core/backup/unused_backups.h).
#pragma once

#include <vector>

#include "app/cli/context.h"
#include "core/backup/unused_backups.h"

namespace hs {

// Call it before the deploy. Returns the volumes that have an off-site destination and do not exist yet.
// Throws CliError.
std::vector<NewVolume> NewVolumesWithBackups(CliContext& context, const StackSpec& stack);

// Call it after the deploy. A destination that cannot be listed gets a warning too.
void WarnOfUnusedBackups(CliContext& context, const std::vector<NewVolume>& volumes);

}  // namespace hs
