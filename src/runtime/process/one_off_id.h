// The id of a one-off command. It has a directory, a network and cgroups as a replica has, so its id tells the two apart.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace hs {

inline constexpr std::uint32_t kOneOffMark = 0x0ff00ff0;  // the lower half; names show the upper one

inline ReplicaId OneOffId(std::uint64_t random) { return ReplicaId{random << 32 | kOneOffMark}; }
inline bool IsOneOff(ReplicaId id) { return static_cast<std::uint32_t>(id.value) == kOneOffMark; }

}  // namespace hs
