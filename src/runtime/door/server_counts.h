// Reads what HAProxy counts of each server. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/result.h"
#include "runtime/door/answer_sampler.h"

namespace hs {

// One line of `show stat`, as far as it matters here.
struct ServerCount {
  std::string backend;
  std::string server;  // BACKEND for the sum of a backend
  std::uint32_t queued = 0;
  std::uint32_t inside = 0;
  std::uint32_t limit = 0;  // of a server; 0: none
  std::uint64_t answered = 0;
  std::uint64_t given_up = 0;  // by clients
  FailureCount failures{};
  bool serves = true;  // The server gets new requests.
};

// Reads answers to `show stat`, one after the other. Columns are found by name. A line that cannot be read is
// an error.
Result<std::vector<ServerCount>> ParseCounts(const std::string& text);

}  // namespace hs
