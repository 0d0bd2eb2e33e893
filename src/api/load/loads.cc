#include "api/load/loads.h"

#include <algorithm>

#include "api/find.h"
#include "core/model/latency.h"

namespace hs {

std::map<NodeId, NodeLoad> NodeLoadsOf(const NodeView& view) {
  auto loads = view.loads;
  if (view.local_load != nullptr && view.local_load->interval_s > 0)
    loads[view.self] = ToNodeLoad(view.self, *view.local_load);
  return loads;
}

std::map<std::string, ServiceLoad> ServiceLoadsOf(const NodeView& view) {
  if (!view.service_loads.empty() || view.local_load == nullptr) return view.service_loads;
  std::map<std::string, ServiceLoad> loads;
  for (auto& load : ToServiceLoads(*view.local_load)) loads.emplace(load.service, load);
  return loads;
}

std::optional<NodeId> HearsAll(const NodeView& view) {
  const NodeId knows = view.regions.empty() ? view.controller : view.region_leader;
  const Member* member = FindMember(view, knows);
  if (member == nullptr || knows == view.self || !IsPresent(member->state)) return std::nullopt;
  return knows;
}

std::optional<double> LatencyQuantileMs(const LatencyCounts& counts, double quantile) {
  if (counts.empty()) return std::nullopt;
  return LatencyQuantile(counts, std::clamp(quantile, 0.0, 1.0)) * 1e3;
}

}  // namespace hs
