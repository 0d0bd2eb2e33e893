// The parts of a path, of a route's pattern and of a query.
#pragma once

#include <string_view>
#include <vector>

namespace hs {

inline std::vector<std::string_view> SplitUrlPart(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  while (true) {
    const auto end = text.find(separator);
    parts.push_back(text.substr(0, end));
    if (end == std::string_view::npos) return parts;
    text.remove_prefix(end + 1);
  }
}

// Such as {node}.
inline bool IsPatternName(std::string_view part) { return part.starts_with('{'); }

}  // namespace hs
