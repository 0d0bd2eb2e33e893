// Paths and URLs of rules are stored in ASCII, as they are sent.
#pragma once

#include <fmt/core.h>

#include <string>
#include <string_view>

namespace hs::compose {

// Percent-encodes the bytes outside ASCII.
inline std::string InAscii(std::string_view text) {
  std::string ascii;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    ascii += byte < 0x80 ? std::string{c} : fmt::format("%{:02X}", byte);
  }
  return ascii;
}

// A URL whose host is not in ASCII stays as it is, and is refused later.
inline std::string UrlInAscii(const std::string& url) {
  const std::size_t scheme = url.find("://");
  const std::size_t rest =
      url.starts_with('/') || scheme == std::string::npos ? 0 : url.find_first_of("/?#", scheme + 3);
  return rest == std::string::npos ? url : url.substr(0, rest) + InAscii(url.substr(rest));
}

}  // namespace hs::compose
