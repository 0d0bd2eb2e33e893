#include "core/controller/region_share.h"

#include <algorithm>
#include <utility>

#include "core/controller/counts.h"

namespace hs {
namespace {

std::vector<Allotment> MaximumsOf(const RegionShare& share) {
  std::vector<Allotment> maximums = share.allotments;
  std::erase_if(maximums, [](const Allotment& part) { return part.subject.starts_with(kReplicasOf); });
  return maximums;
}

}  // namespace

bool ShareOfRegion::Read(const Sight& sight) {
  // After a split or merger the nodes' parts move, so the share is void even if the old region comes back.
  if (!sight.map.Several() || !Knows(sight.map.own())) *this = {};
  if (!sight.map.Several() || sight.IsRegionLeader() || !sight.region_leader) return false;
  const auto body = sight.board.Region(sight.region_leader);
  if (body == nullptr) return false;
  const auto& report = std::get<RegionReport>(*body);
  const auto share = std::ranges::find(report.division, sight.map.own(), &RegionShare::region);
  if (share == report.division.end()) return false;
  const PlanStamp stamp{report.stamp.term, sight.region_leader, report.division_sequence};
  if (follows_ == stamp && share_ == *share) return false;
  Take(*share, stamp, AllotmentsHere(sight, false));
  return true;
}

void ShareOfRegion::Take(const RegionShare& share, PlanStamp stamp, const std::vector<Allotment>& held) {
  const bool same_reign =
      Knows(share.region) && follows_.term == stamp.term && follows_.controller == stamp.controller;
  // The leader grants more only in the division after one that this region confirmed. After a gap, it may
  // be repeating an outdated summary of this region.
  const bool may_raise = same_reign && stamp.sequence == follows_.sequence + 1;
  // Maximums that are only repeated raise nothing: a silent box that this node never met may hold them.
  if (!same_reign || MaximumsOf(share) != MaximumsOf(*share_))
    maximums_ = TakeAllotments(held, MaximumsOf(share), may_raise);
  share_ = share;
  follows_ = stamp;
}

std::vector<DesiredService> ShareOfRegion::Services(
    const Sight& sight, const std::map<std::string, std::uint32_t>& staying) const {
  std::vector<DesiredService> services = sight.wanted.services();
  for (DesiredService& service : services) {
    const auto there = staying.find(service.spec.name);
    service.replicas = there == staying.end() ? 0 : there->second;
    if (!Knows(sight.map.own())) continue;
    const std::string subject = std::string(kReplicasOf) + service.spec.name;
    const auto part = std::ranges::lower_bound(share_->allotments, subject, {}, &Allotment::subject);
    if (part != share_->allotments.end() && part->subject == subject)
      service.replicas = static_cast<std::uint32_t>(part->amount);
  }
  return services;
}

AllotmentTotals ShareOfRegion::Totals(const Sight& sight, const AllotmentTotals& totals) const {
  AllotmentTotals here;
  for (const Allotment& part : Knows(sight.map.own()) ? maximums_ : AllotmentsHere(sight, false)) {
    const auto total = totals.find(part.subject);
    if (total != totals.end()) here[part.subject] = std::min(part.amount, total->second);
  }
  return here;
}

}  // namespace hs
