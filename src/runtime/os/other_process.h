// Reads facts about a running process from proc(5).
#pragma once

#include <sys/types.h>

#include <string>

namespace hs {

// Returns whether an update has replaced the file of the process's program, or of one of its libraries.
bool RunsReplacedCode(pid_t pid);

// Returns the youngest process of this user whose last argument is the absolute `path`, and whose previous argument ends with
// `word`. Returns 0 if there is none.
pid_t FindProcess(const std::string& word, const std::string& path);

}  // namespace hs
