// Prepares the shell script of a task or a reducer for pipefail, so that only real failures fail a pipeline.
//
// Two exit codes before a `|` are no failures: that of a command whose reader has enough (`sort | head`), and that of
// a search without a match (`grep x | wc -l`). The script is changed just before it runs; the stored job stays as it is.
#pragma once

#include <optional>
#include <string>
#include <vector>

namespace hs {

// For `sh -c SCRIPT`: the same command, in which each command before a `|` ends with 0 in those two cases.
// Nothing: the command has to run as it is. It is no such script, has no pipe, handles its pipes itself, has a pipe
// below the top level, or has syntax that is not known here.
std::optional<std::vector<std::string>> WithHarmlessExitsIgnored(std::vector<std::string> command);

}  // namespace hs
