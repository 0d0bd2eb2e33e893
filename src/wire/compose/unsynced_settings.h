// Known settings with which a database acknowledges a write before it is on the disk. No mirror has such a write yet.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace hs::compose {

// `program`: an image's reference, or the path of a program. `settings`: lines of configuration files, variables and
// arguments; of two values for one setting the later counts. Each result names the setting and the remedy.
std::vector<std::string> UnsyncedSettings(std::string_view program, std::string_view settings);

}  // namespace hs::compose
