// The parts of a route's pattern.
#pragma once

#include <string_view>

namespace hs {

// Such as {node}.
inline bool IsPatternName(std::string_view part) { return part.starts_with('{'); }

}  // namespace hs
