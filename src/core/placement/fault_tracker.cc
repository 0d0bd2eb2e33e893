#include "core/placement/fault_tracker.h"

#include <algorithm>

#include "base/backoff.h"

namespace hs {
namespace {

constexpr Duration kFirstAvoided = 10min;
constexpr Duration kFaultForgotten = 24h;

}  // namespace

void FaultTracker::Note(Time now, const std::vector<Fault>& seen) {
  std::erase_if(entries_, [now](const auto& entry) { return now - entry.second.seen_at > kFaultForgotten; });
  for (const Fault& fault : seen) {
    Entry& entry = entries_[fault];
    if (now < entry.avoided_until) continue;
    entry.seen_at = now;
    entry.avoided_until = now + BackoffDelay(kFirstAvoided, kFaultForgotten, entry.times++);
  }
}

bool FaultTracker::IsAvoided(Time now, SpecHash version, NodeId box) const {
  const auto entry = entries_.find({version, box});
  return entry != entries_.end() && now < entry->second.avoided_until;
}

}  // namespace hs
