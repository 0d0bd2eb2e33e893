// Restores a dump into a running service with `back`, and proves the result with `by` (core/volumes/restore_proof.h).
#pragma once

#include <string>
#include <vector>

#include "app/cli/context.h"

namespace hs {

struct DumpCommands {
  std::string service;
  std::vector<std::string> by;
  std::vector<std::string> back;
};

// First saves the present data in a file below TMPDIR or /var/tmp, and deletes that file once the restore is proven.
// Throws CliError otherwise; its text names that file.
void RestoreDump(CliContext& context, const DumpCommands& commands, const std::string& dump_file);

}  // namespace hs
