// backup now: asks the box of a volume for a backup, and waits until that counts or has failed.
#pragma once

#include "app/cli/verbs.h"

namespace hs {

void AddBackupNowVerb(CLI::App& backup, CliContext& context);

}  // namespace hs
