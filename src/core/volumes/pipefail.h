// Makes the shell commands of backups fail when any command of a pipeline fails, also in a shell without pipefail (dash).
//
// The script is changed just before it runs, so the stored service and its hash stay as they are.
//  - Each pipeline at the top level is rewritten in POSIX sh, to collect the exit code of each of its commands.
//  - A pipe anywhere else (in a group, a loop or a substitution) needs pipefail. The script then runs in the shell that was
//    named if that has the option, else in bash. Without either it fails and says so.
// A pipe within quotes belongs to another program, and is not seen. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace hs {

enum class PipeFailure : std::uint8_t {
  kFailsPipeline,  // as with pipefail: later commands of the script decide its exit code
  kFailsScript,    // a top-level pipeline that fails also fails the script, unless `||` follows it
};

// Changes only a command like `sh -c SCRIPT` whose script has a pipe.
std::vector<std::string> WithPipefail(std::vector<std::string> command, PipeFailure failure);

}  // namespace hs
