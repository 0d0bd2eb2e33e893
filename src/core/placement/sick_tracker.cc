#include "core/placement/sick_tracker.h"

#include "base/backoff.h"

namespace hs {
namespace {

constexpr unsigned kReplacedAtOnce = 3;
constexpr Duration kSickForgotten = 6h;

}  // namespace

void SickTracker::Note(Time now, const std::vector<Replacement>& begun) {
  std::erase_if(entries_, [now](const auto& entry) { return now - entry.second.last > kSickForgotten; });
  for (const auto& [version, box] : begun) {
    Entry& entry = entries_[version];
    entry.boxes.insert(box);
    ++entry.replaced;
    entry.last = now;
  }
}

bool SickTracker::WasSickOn(SpecHash version, NodeId box) const {
  const auto entry = entries_.find(version);
  return entry != entries_.end() && entry->second.boxes.contains(box);
}

Time SickTracker::NotBefore(SpecHash version) const {
  const auto entry = entries_.find(version);
  if (entry == entries_.end() || entry->second.replaced < kReplacedAtOnce) return Time{};
  return entry->second.last + BackoffDelay(1min, 1h, entry->second.replaced - kReplacedAtOnce);
}

}  // namespace hs
