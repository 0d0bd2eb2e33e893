// Waits until a stack is as it was asked for, and says how it went.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "app/cli/context.h"

namespace hs {

struct Awaited {
  std::string stack;
  std::vector<std::string> only = {};  // the services that count; empty: all
  bool new_revision = true;            // else only levels changed
};

// `answer`: of the request that changed the stack. Prints it, then what is under way, and sets the exit code. `timeout_s`:
// nothing to return at once.
void AwaitStack(CliContext& context, const Awaited& awaited, const std::string& answer,
                std::optional<std::int64_t> timeout_s);

// The message of exit code 2, with the pools that may help.
std::string NotPlacedWords(CliContext& context, const std::string& reason);

}  // namespace hs
