// homeostat pool test: orders one machine with a pool's program, joins it as a box that gets no work, and deletes it.
// It deletes the machine also after a failure or Ctrl-C. It calls `create` and `delete` twice, as a pool may.
#pragma once

#include <string>

#include "app/cli/context.h"

namespace hs::install {

struct ProgramToTry {
  std::string pool;
  std::string program;   // its text
  std::string key_file;  // empty: the keys of this user
  Duration timeout{};    // of each step
};

// Throws CliError with the step that failed.
void TryPoolProgram(CliContext& context, const ProgramToTry& asked);

}  // namespace hs::install
