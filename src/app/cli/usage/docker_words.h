// What people type who come from Docker, and the command that does it here.
#pragma once

#include <string>
#include <vector>

namespace hs {

// `words`: as they were typed, without the program's name. Empty: Docker has no such command, or it is called the same.
std::string CommandHere(const std::vector<std::string>& words);

}  // namespace hs
