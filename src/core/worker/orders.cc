#include "core/worker/orders.h"

#include <utility>

#include "core/control/allotments.h"

namespace hs {

std::optional<Orders::Taken> Orders::Take(const std::shared_ptr<const RecordBody>& found, Term term,
                                          const std::map<SpecHash, ServiceSpec>& specs, bool anew) {
  if (found == nullptr || (found == slice_ && !anew)) return std::nullopt;
  const PlanSlice& slice = std::get<PlanSlice>(*found);
  if (slice.node != self_ || slice.stamp.term != term) return std::nullopt;
  const bool same_reign = slice.stamp.term == stamp_.term && slice.stamp.controller == stamp_.controller;
  if (same_reign && slice.stamp.sequence < stamp_.sequence) return std::nullopt;
  if (slice.stamp != stamp_) allotments_ = TakeAllotments(allotments_, slice.allotments, same_reign);
  Taken taken{{slice, {}}, std::exchange(slice_, found)};
  stamp_ = slice.stamp;
  for (const Assignment& assignment : slice.assignments) {
    if (const auto spec = specs.find(assignment.spec); spec != specs.end())
      taken.order.specs[assignment.replica] = spec->second;
  }
  return taken;
}

std::set<ReplicaId> SurvivorsNamed(const std::vector<const RecordBody*>& slices) {
  std::set<ReplicaId> named;
  for (const RecordBody* slice : slices) {
    if (slice == nullptr) continue;
    for (const Assignment& assignment : std::get<PlanSlice>(*slice).assignments) {
      if (assignment.stop_survivor && assignment.stop_survivor != assignment.replica)
        named.insert(assignment.stop_survivor);
    }
  }
  return named;
}

SurvivorHealth HealthySurvivors(const std::set<ReplicaId>& named, const Board& board,
                                const MemberTable& members,
                                const std::vector<const RegionReport*>& summaries) {
  SurvivorHealth survivors;
  if (named.empty()) return survivors;
  for (const auto& [key, record] : board.RecordsOf(RecordKind::kNodeReport)) {
    const auto& replicas = std::get<NodeReport>(*record.body).replicas;
    if (replicas.empty()) continue;
    const Member* member = members.Find(key.owner);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : replicas) {
      if (named.contains(status.id) && IsServing(status)) survivors.healthy.insert(status.id);
    }
  }
  for (const RegionReport* summary : summaries) {
    for (const ServiceInRegion& service : summary->services) {
      if (named.contains(service.survivor)) survivors.healthy.insert(service.survivor);
    }
  }
  return survivors;
}

}  // namespace hs
