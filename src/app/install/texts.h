// Files of packaging/ that the build puts into the program.
#pragma once

#include <string_view>

namespace hs::install {

extern const std::string_view kRemoteScript;   // packaging/remote
extern const std::string_view kDefaultConfig;  // packaging/homeostat.conf

}  // namespace hs::install
