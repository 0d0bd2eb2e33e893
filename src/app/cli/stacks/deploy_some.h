// homeostat deploy SERVICE...: the other services are neither packed, built nor pulled.
#pragma once

#include <string>
#include <vector>

#include "app/cli/context.h"
#include "app/cli/stacks/compose_file.h"

namespace hs {

// Takes the words that are no files out of `sources.files`. A word behind -f, or with a slash or the ending of a
// compose file, is always one.
std::vector<std::string> TakeServiceWords(const CliContext& context, ComposeSources& sources);

// Leaves the named services in `compose`, and puts those of `present` in the place of all others. Throws CliError for a name
// that the file does not have.
void KeepOnly(const std::vector<std::string>& names, const StackSpec& present, ComposeFile& compose);

}  // namespace hs
