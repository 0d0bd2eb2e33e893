// Which service a door's error is about. The error is a list of problems, joined by "; ". A problem of one service
// begins with "service NAME "; any other is a problem of the whole door.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace hs {

inline bool DoorErrorConcerns(std::string_view error, const std::string& service) {
  while (!error.empty()) {
    const std::size_t end = std::min(error.find("; "), error.size());
    const std::string_view one = error.substr(0, end);
    if (!one.starts_with("service ") || one.starts_with("service " + service + " ")) return true;
    error.remove_prefix(std::min(end + 2, error.size()));
  }
  return false;
}

}  // namespace hs
