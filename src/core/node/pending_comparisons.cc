#include "core/node/pending_comparisons.h"

namespace hs {
namespace {

constexpr Duration kComparisonMax = 60s;  // on a lossy network, a broken link takes 15 s to be replaced
constexpr Duration kBacklogRead = 1s;

}  // namespace

void PendingComparisons::Returned(Time now, NodeId member) { until_[member] = now + kComparisonMax; }

void PendingComparisons::Stalled(Time now) { fresh_from_ = now + kBacklogRead; }

bool PendingComparisons::HeardSame(Time now, NodeId member) {
  return now >= fresh_from_ && until_.erase(member) > 0;
}

std::vector<NodeId> PendingComparisons::Pending(Time now) const {
  std::vector<NodeId> members;
  for (const auto& [member, until] : until_) {
    if (now < until) members.push_back(member);
  }
  return members;
}

}  // namespace hs
