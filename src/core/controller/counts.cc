#include "core/controller/counts.h"

#include <algorithm>

namespace hs {
namespace {

bool IsLeaving(const ReplicaStatus& status) {
  return status.state == ReplicaState::kDraining || status.state == ReplicaState::kStopping;
}

bool IsInSight(MemberState state) { return IsPresent(state) || state == MemberState::kAgentDown; }

template <typename Use>
void ForOtherRegions(const Sight& sight, const Use& use) {
  for (const RegionReport* summary : sight.summaries) {
    if (summary->region != sight.map.own() && sight.map.Has(summary->region)) use(*summary);
  }
}

}  // namespace

std::map<std::string, ServiceCounts> CountReplicas(const Sight& sight, StartTimes& starts) {
  std::map<std::string, ServiceCounts> counts;
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : observed.report->replicas) {
      ServiceCounts& count = counts[status.service];
      const bool leaving = IsLeaving(status);
      ++(leaving ? count.draining : IsServing(status) ? count.healthy : count.starting);
      starts.See(sight.now, status.service, status.id, leaving || IsServing(status));
    }
  }
  starts.Forget(sight.now);
  ForOtherRegions(sight, [&](const RegionReport& summary) {
    for (const ServiceInRegion& service : summary.services) {
      ServiceCounts& count = counts[service.service];
      count.healthy += service.healthy;
      count.starting += service.starting;
      count.draining += service.draining;
    }
  });
  return counts;
}

std::map<std::string, ServiceLevel> LevelsByService(const std::vector<ServiceLevel>& levels) {
  std::map<std::string, ServiceLevel> by_service;
  for (const ServiceLevel& level : levels) by_service.emplace(level.service, level);
  return by_service;
}

std::map<std::string, ServiceLevel> PublishedLevels(const Sight& sight) {
  const RegionReport* newest = nullptr;
  const auto leaders_report = sight.IsRegionLeader() ? nullptr : sight.board.Region(sight.region_leader);
  for (const auto& [key, record] : sight.board.RecordsOf(RecordKind::kRegionReport)) {
    const auto& report = std::get<RegionReport>(*record.body);
    if (newest == nullptr || newest->stamp < report.stamp) newest = &report;
  }
  if (leaders_report != nullptr) newest = &std::get<RegionReport>(*leaders_report);
  return newest == nullptr ? std::map<std::string, ServiceLevel>{} : LevelsByService(newest->levels);
}

std::set<std::string> StrictServices(const std::vector<DesiredService>& asked) {
  std::set<std::string> strict;
  for (const DesiredService& service : asked) {
    if (!service.fixed && service.spec.scale->strict) strict.insert(service.spec.name);
  }
  return strict;
}

std::vector<std::vector<Allotment>> AllotmentsInSight(const Sight& sight) {
  std::vector<std::vector<Allotment>> held;
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member != nullptr && IsInSight(member->state)) held.push_back(observed.report->allotments);
  }
  ForOtherRegions(sight, [&](const RegionReport& summary) { held.push_back(summary.held); });
  return held;
}

std::vector<Allotment> AllotmentsHere(const Sight& sight, bool with_silent) {
  std::map<std::string, std::uint64_t> sums;
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.Here().Find(node);
    if (member == nullptr) continue;
    const bool counts =
        IsInSight(member->state) || (with_silent && member->state == MemberState::kUnreachable);
    if (!counts) continue;
    for (const Allotment& part : observed.report->allotments) sums[part.subject] += part.amount;
  }
  std::vector<Allotment> held;
  for (const auto& [subject, amount] : sums) held.push_back({subject, amount});
  return held;
}

std::uint32_t EndedElsewhere(const Sight& sight, const std::string& name) {
  std::uint32_t ended = 0;
  ForOtherRegions(sight, [&](const RegionReport& summary) {
    for (const ServiceInRegion& service : summary.services) {
      if (service.service != name) continue;
      std::uint32_t running = 0;
      for (const ServiceAtNode& at : service.nodes) running += at.running;
      ended += service.healthy - std::min(service.healthy, running);  // both are healthy
    }
  });
  return ended;
}

std::map<std::string, ReplicaId> SurvivorsElsewhere(const Sight& sight) {
  std::map<std::string, ReplicaId> survivors;
  ForOtherRegions(sight, [&](const RegionReport& summary) {
    for (const ServiceInRegion& service : summary.services) {
      if (service.survivor) survivors.emplace(service.service, service.survivor);
    }
  });
  for (const DesiredService& service : sight.wanted.services()) {
    if (service.replicas == 0) {
      survivors.erase(service.spec.name);
    } else {
      survivors.try_emplace(service.spec.name);
    }
  }
  return survivors;
}

}  // namespace hs
