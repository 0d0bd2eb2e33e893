// The verbs in `homeostat --help`, grouped by task, the common ones first.
#pragma once

#include <string_view>

namespace CLI {
class App;
}

namespace hs {

// The title above verbs that the table lacks.
inline constexpr std::string_view kUngroupedVerbs = "Other";

// To be called when all verbs are there. The help of each verb stays as it is.
void GroupVerbs(CLI::App& app);

}  // namespace hs
