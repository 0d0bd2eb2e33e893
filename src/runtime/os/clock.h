// The clocks of this box. The agent's loop has its own, which also counts the time that the box slept.
#pragma once

#include <chrono>

#include "base/time.h"

namespace hs {

inline Time MonotonicNow() { return Time(std::chrono::steady_clock::now().time_since_epoch()); }
inline WallMs WallNow() { return ToMs(std::chrono::system_clock::now().time_since_epoch()); }

}  // namespace hs
