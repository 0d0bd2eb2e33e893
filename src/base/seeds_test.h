// How many courses a simulation in a test runs: `tools/check --long` asks for more than usual.
#pragma once

#include <cstdint>
#include <cstdlib>

namespace hs {

// Whether this is `tools/check --long`.
inline bool IsLongCheck() {
  const char* const mode = std::getenv("HS_LONG");
  return mode != nullptr && *mode == '1';
}

inline std::uint64_t SeedsOr(std::uint64_t usual) {
  const char* words = std::getenv("HS_TEST_SEEDS");
  return words == nullptr ? usual : std::strtoull(words, nullptr, 10);
}

}  // namespace hs
