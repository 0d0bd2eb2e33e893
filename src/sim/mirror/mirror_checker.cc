#include "sim/mirror/mirror_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace hs::sim {

void MirrorChecker::Read(const std::string& where, const std::string& volume, std::uint64_t lineage,
                         const Slots& found) {
  if (lineage != 0 && !forced_) Violated(fmt::format("{} began a lineage, and no person said so", where));
  const Slots& expected = acknowledged_[{volume, lineage}];
  for (std::size_t slot = 0; slot < found.size(); ++slot)
    if (found[slot] < expected[slot])
      return Violated(fmt::format("{} lacks an acknowledged write: {} has {} in slot {}, not {}", where,
                                  volume, found[slot], slot, expected[slot]));
}

void MirrorChecker::Acknowledged(const std::string& volume, std::uint64_t lineage, std::size_t slot,
                                 std::uint32_t number) {
  std::uint32_t& last = acknowledged_[{volume, lineage}].at(slot);
  last = std::max(last, number);
  ++acknowledged_count_;
}

void MirrorChecker::Violated(std::string what) {
  if (violations_.size() < 5) violations_.push_back(std::move(what));
}

}  // namespace hs::sim
