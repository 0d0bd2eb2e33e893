#include "core/mirror/spare_room.h"

#include <algorithm>

namespace hs::mirror {

std::uint64_t WantedSize(const RoomFacts& facts) {
  constexpr std::uint64_t kStepBytes = std::uint64_t{32} << 20;
  if (facts.limit_bytes <= facts.used_bytes) return facts.size_bytes;
  const std::uint64_t left = facts.limit_bytes - facts.used_bytes;
  // Mirrors that are made at the same moment see the same free space. With these shares they all fit.
  const std::uint64_t calm =
      std::min(left / (facts.mirrors + 2), std::max(facts.spare_max_bytes, facts.used_bytes / 8));
  const std::uint64_t busy = std::min(facts.recent_bytes, left / 4 * 3);
  const std::uint64_t spare = std::max({calm, busy, std::min(left, kSpareMinBytes)});
  if (facts.size_bytes >= facts.used_bytes + spare / 4 * 3) return facts.size_bytes;
  const std::uint64_t steps =
      std::min((facts.used_bytes + spare + kStepBytes - 1) / kStepBytes, facts.limit_bytes / kStepBytes);
  return std::max(facts.size_bytes, steps * kStepBytes);
}

}  // namespace hs::mirror
