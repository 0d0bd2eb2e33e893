// The small languages inside a compose file's text: durations, sizes, words, signals, variables. Pure
// functions; an error says what is wrong, without a place.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace hs::compose {

// 1m30s, 1.5s, 250ms, 0. Units: ns, us, ms, s, m, h, d, w.
Result<Duration> ParseDuration(std::string_view text);

// 64m, 1.5gb, 1048576: powers of 1024, as Compose has it.
Result<std::uint64_t> ParseBytes(std::string_view text);

// 0.5 -> 500. At least one millicore.
Result<std::uint32_t> ParseMillicores(std::string_view text);

// Splits like a shell without expansions: quotes and backslashes group.
Result<std::vector<std::string>> SplitWords(std::string_view text);

// SIGUSR1, usr1 or 10 -> SIGUSR1.
Result<std::string> ParseSignal(std::string_view text);

// PORT, HOST and HOMEOSTAT_*: each replica of a plain process has its own.
bool IsRuntimeVariable(std::string_view name);

// kLeft: those without a value stay for the shell that runs in the replica.
enum class ReplicaNames { kFilled, kKept, kLeft };

// Where a `${` ends. kPaired: at its own `}`, also in a later line. Files that Compose refuses have deployed that way.
enum class Braces { kAsCompose, kPaired };

// Compose's interpolation; a $ that begins no variable stays. `unset` gets the names that had no value and became
// nothing. With kKept, `$PORT` and the like stay as they are.
Result<std::string> Interpolate(std::string_view text, const std::map<std::string, std::string>& variables,
                                ReplicaNames names, std::vector<std::string>& unset,
                                Braces braces = Braces::kAsCompose);

}  // namespace hs::compose
