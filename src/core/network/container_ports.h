// How a box tells the containers of another box from that box's own processes, which have the same address.
#pragma once

#include <cstdint>

namespace hs {

// Their connections to doors and plain processes come from this TCP port or a higher one. Linux gives out lower ones by
// default. All versions in a cluster must agree on it.
inline constexpr std::uint16_t kContainerPortsFirst = 61000;

}  // namespace hs
