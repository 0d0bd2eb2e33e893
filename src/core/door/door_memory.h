// Decides whether a door must take no further work, because its buffers would use up the box's memory.
//
// A count of connections cannot decide that: an idle web socket takes a tenth of the memory of a request that waits.
// So the door may use whatever the box has free, except for a reserve.
#pragma once

#include <algorithm>
#include <cstdint>

namespace hs {

struct DoorMemory {
  std::uint64_t total_bytes = 0;  // of the box, or of a cgroup that limits the door
  std::uint64_t free_bytes = 0;   // of the same
  std::uint64_t resident_bytes =
      0;                         // of the door. It includes freed memory, which the door uses again first.
  std::uint64_t used_bytes = 0;  // what the door's present connections and requests hold, at most
};

// This is twice the level at which the memory guard evicts a replica.
inline std::uint64_t DoorReserveOf(std::uint64_t total_bytes) {
  return std::min<std::uint64_t>(total_bytes / 8, 1 << 30);
}

// A door that holds less than the reserve is not the cause of a shortage, and refuses nothing.
inline bool IsDoorShortOfMemory(const DoorMemory& memory) {
  const std::uint64_t reserve = DoorReserveOf(memory.total_bytes);
  const std::uint64_t used = std::min(memory.used_bytes, memory.resident_bytes);
  return used > reserve && memory.free_bytes + (memory.resident_bytes - used) < reserve;
}

}  // namespace hs
