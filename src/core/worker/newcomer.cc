#include "core/worker/newcomer.h"

#include <algorithm>

namespace hs {
namespace {

bool IsSummedUpWithWork(const Sight& sight, const auto& counts) {
  return std::ranges::any_of(sight.summaries, [&](const RegionReport* summary) {
    return std::ranges::any_of(summary->services, [&](const ServiceInRegion& service) {
      return std::ranges::any_of(service.nodes,
                                 [&](const ServiceAtNode& at) { return at.running > 0 && counts(at.node); });
    });
  });
}

// Also by a report that has not come.
bool OthersMayRunWork(const Sight& sight) {
  const auto may_run = [&](const auto& entry) {
    if (entry.first == sight.self || !IsPresent(entry.second.state)) return false;
    const auto report = sight.board.Report(entry.first);
    return report == nullptr || !std::get<NodeReport>(*report).replicas.empty();
  };
  return !sight.table_known || std::ranges::any_of(sight.Here(), may_run) ||
         IsSummedUpWithWork(sight, [&](NodeId node) { return node != sight.self; });
}

}  // namespace

bool VouchesForDocuments(const Sight& sight, NodeId peer) {
  const auto report = sight.board.Report(peer);
  if (report != nullptr && !std::get<NodeReport>(*report).replicas.empty()) return true;
  return IsSummedUpWithWork(sight, [&](NodeId node) { return node == peer; }) || !OthersMayRunWork(sight);
}

}  // namespace hs
