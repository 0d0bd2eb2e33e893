#include "core/controller/region_summary.h"

#include <map>
#include <set>
#include <string>
#include <utility>

#include "core/controller/counts.h"
#include "core/controller/sleep_facts.h"
#include "core/regions/excerpts.h"

namespace hs {
namespace {

void AddReplica(const ReplicaStatus& status, bool present, bool leaving, ServiceInRegion& service,
                ServiceAtNode& at) {
  if (status.state == ReplicaState::kRunning && status.address) {
    ++at.running;
    if (status.health != Health::kUnhealthy && !IsEjected(status)) ++at.well;
  }
  if (status.state == ReplicaState::kDraining && status.address) ++at.draining;
  if (!present || HasSucceeded(status)) return;
  const bool going =
      leaving || status.state == ReplicaState::kDraining || status.state == ReplicaState::kStopping;
  ++(going ? service.draining : IsServing(status) ? service.healthy : service.starting);
  if (!going && IsServing(status) && (!service.survivor || status.id < service.survivor))
    service.survivor = status.id;
}

}  // namespace

RegionReport SummaryOf(const Sight& sight, const PlanDraft& draft, const NodeReports& reports) {
  RegionReport summary;
  summary.region = sight.map.own();
  summary.documents = sight.DocumentsHere();
  if (!sight.map.Several()) return summary;
  summary.held = AllotmentsHere(sight, true);
  for (const std::string& service : InUseHere(sight)) summary.in_use.push_back(service);
  if (ExcerptsArrive(sight.members)) summary.excerpts = ExcerptsOf(sight.Here(), reports);
  std::map<std::string, ServiceInRegion> services;
  std::map<std::string, std::map<NodeId, ServiceAtNode>> at;
  std::set<ReplicaId> leaving;
  for (const auto& [node, assignments] : draft.nodes) {
    for (const Assignment& assignment : assignments) {
      if (assignment.stop_survivor) {
        leaving.insert(assignment.replica);
      } else {
        ++at[assignment.service][node].staying;
      }
    }
  }
  for (const auto& [node, observed] : reports) {
    const Member* member = sight.Here().Find(node);
    if (member == nullptr || !draft.nodes.contains(node)) continue;
    for (const ReplicaStatus& status : observed.report->replicas) {
      AddReplica(status, IsPresent(member->state), leaving.contains(status.id), services[status.service],
                 at[status.service][node]);
      if (const auto address = OwnAddressOf(status, member->meta->address.ip))
        at[status.service][node].addresses.push_back(*address);
    }
  }
  // Also those whose box is gone.
  for (const auto& [name, count] : draft.ended) {
    services[name].healthy += count;
    at[name];
  }
  for (auto& [name, nodes] : at) {
    ServiceInRegion& service = services[name];
    service.service = name;
    for (auto& [node, counts] : nodes) {
      counts.node = node;
      service.nodes.push_back(counts);
    }
    summary.services.push_back(std::move(service));
  }
  return summary;
}

}  // namespace hs
