// backup rm: deletes backups of a volume at every kind of destination.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "app/cli/data/data_copy.h"
#include "app/cli/verbs.h"

namespace hs {

// Returns the backups at all destinations. It sets the exit code if a destination cannot be listed.
using BackupLister = std::function<std::vector<DataRow>(const std::string& volume)>;

void AddBackupRmVerb(CLI::App& backup, CliContext& context, BackupLister list);

}  // namespace hs
