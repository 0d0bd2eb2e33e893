// The nftables rules by which the kernel refuses HTTPS connections for a door that is short of CPU. Pure text.
//
// They apply while the door's port is in a set whose element expires, so a door without an agent refuses nothing.
#pragma once

#include <cstdint>
#include <string>

#include "base/time.h"
#include "runtime/door/config.h"

namespace hs {

inline constexpr Duration kSynLimitLasts = 3s;

// Input for `nft -f`. The addresses that flood may together open `per_second` connections, and so may all others.
std::string RenderSynLimit(const DoorConfig& config, std::int64_t per_second);
std::string RenderSynLimitRemoval(const DoorConfig& config);

}  // namespace hs
