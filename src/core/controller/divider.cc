#include "core/controller/divider.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/check.h"
#include "core/control/asking.h"
#include "core/controller/counts.h"
#include "core/controller/region_share.h"
#include "core/intent/path_notes.h"
#include "core/intent/quota.h"
#include "core/placement/fleet.h"
#include "core/placement/outlook.h"

namespace hs {
namespace {

// Parts of maximums are dealt to regions as they are to nodes within one.
NodeId AsCarrier(RegionId region) {
  NodeId id;
  std::memcpy(id.bytes.data(), &region, sizeof region);
  id.bytes.back() = 1;
  return id;
}

// Where the replicas of each service should be, were they placed anew on all boxes.
std::map<std::string, CountByNode> OutlookOf(const Sight& sight) {
  std::map<std::string, CountByNode> occupied;
  for (const RegionReport* summary : sight.summaries) {
    for (const ServiceInRegion& service : summary->services) {
      for (const ServiceAtNode& at : service.nodes) {
        if (at.staying > 0) occupied[service.service][at.node] = at.staying;
      }
    }
  }
  const std::set<NodeId> not_for_work = sight.NotForWork();
  return Outlook({.now = sight.now,
                  .settled = sight.now - sight.tunables.move_settle,
                  .patience = sight.tunables.agent_patience,
                  .members = sight.members,
                  .drained = not_for_work,
                  .services = sight.wanted.services(),
                  .occupied = occupied,
                  .paths = PathRecords(sight.documents)});
}

// What a region says of its share of one service.
void AddWord(const RegionReport& word, RegionId region, ServiceToDivide& service) {
  const auto there = std::ranges::lower_bound(word.services, service.name, {}, &ServiceInRegion::service);
  if (there != word.services.end() && there->service == service.name) {
    service.healthy[region] = there->healthy;
    for (const ServiceAtNode& at : there->nodes) service.staying[region] += at.staying;
  }
  for (const Shortage& shortage : word.shortages) {
    if (shortage.service == service.name) service.missing[region] += shortage.missing;
  }
}

std::vector<ServiceToDivide> ServicesToDivide(const Sight& sight,
                                              const std::map<RegionId, const RegionReport*>& words) {
  const auto outlook = OutlookOf(sight);
  std::vector<ServiceToDivide> services;
  for (const DesiredService& wanted : sight.wanted.services()) {
    ServiceToDivide service{
        .name = wanted.spec.name, .wanted = wanted.replicas, .movable = MayMove(wanted.spec)};
    if (wanted.spec.singleton == Singleton::kPause) service.hold = PauseWait(sight.tunables, wanted.spec);
    std::uint32_t placed = 0;
    for (const auto& [node, count] : outlook.at(service.name)) {
      placed += count;
      // On boxes of a region whose agents are all down, it is left alone for a while.
      if (const RegionId leaf = sight.map.Of(sight.members, node); leaf != 0) service.target[leaf] += count;
    }
    // What finds no room is missed here, with the reason.
    service.target[sight.map.own()] += service.wanted - std::min(placed, service.wanted);
    for (const auto& [region, word] : words) AddWord(*word, region, service);
    services.push_back(std::move(service));
  }
  return services;
}

}  // namespace

Divider::Outcome Divider::Step(const Sight& sight, std::uint64_t& sequence) {
  Words words;
  for (const RegionReport* summary : sight.summaries) {
    if (sight.map.Has(summary->region)) words.emplace(summary->region, summary);
  }
  const Time patience_until = sight.map.leaves_since() + sight.tunables.start_patience;
  for (const RegionId leaf : sight.map.leaves()) {
    if (words.contains(leaf) || sight.now >= patience_until) continue;
    return {{"region " + std::to_string(leaf) +
             " (a group of boxes) has not reported its state yet, which delays placing replicas"},
            patience_until};
  }
  if (!sight.intent_known) return {};
  const auto services = ServicesToDivide(sight, words);
  const auto is_suspect = [](const auto& entry) { return entry.second.state == MemberState::kSuspect; };
  Outcome outcome;
  outcome.pending = division_.Step({.now = sight.now,
                                    .regions = sight.map.leaves(),
                                    .services = services,
                                    .moves_at_once = sight.tunables.moves_at_once,
                                    .pause = sight.tunables.move_pause,
                                    .deadline = sight.tunables.rollout_deadline,
                                    .has_suspect = std::ranges::any_of(sight.members, is_suspect)});
  outcome.look_again_at = division_.NextDeadline();
  std::vector<RegionShare> shares;
  for (const RegionId leaf : sight.map.leaves()) {
    RegionShare share{leaf, {}};
    for (const ServiceToDivide& service : services) {
      const CountByRegion& counts = *division_.SharesOf(service.name);
      share.allotments.push_back({std::string(kReplicasOf) + service.name, counts.at(leaf)});
    }
    shares.push_back(std::move(share));
  }
  DealMaximums(sight, words, sequence, shares);
  for (RegionShare& share : shares) std::ranges::sort(share.allotments, {}, &Allotment::subject);
  std::ranges::sort(shares, {}, &RegionShare::region);
  if (shares != shares_) {
    // The first division only repeats the regions' summaries. The gap keeps them from taking it as a raise.
    sequence += shares_.empty() ? 2 : 1;
    shares_ = std::move(shares);
  }
  const auto own = std::ranges::find(shares_, sight.map.own(), &RegionShare::region);
  HS_CHECK(own != shares_.end());
  outcome.own = &*own;
  return outcome;
}

void Divider::DealMaximums(const Sight& sight, const Words& words, std::uint64_t sequence,
                           std::vector<RegionShare>& shares) {
  const auto quotas = Quotas(sight.documents);
  const auto& asked = sight.wanted.asked();
  const AllotmentTotals totals =
      TotalsOf(RequestsOf(asked, {}, quotas), StrictServices(asked), ClassQuotasOf(quotas));
  std::map<RegionId, std::uint64_t> boxes;
  for (const auto& [id, member] : sight.members) {
    if (IsPresent(member.state)) ++boxes[sight.map.Of(sight.members, id)];
  }
  std::vector<Allotments::Carrier> carriers;
  const PlanStamp last{sight.region.term, sight.self, sequence};
  for (const RegionShare& share : shares) {
    const auto word = words.find(share.region);
    Allotments::Carrier carrier{.node = AsCarrier(share.region),
                                .weight = std::max<std::uint64_t>(1, boxes[share.region])};
    if (word != words.end()) {
      carrier.held = word->second->held;
      carrier.acked = word->second->follows == last;
    }
    carriers.push_back(std::move(carrier));
  }
  std::ranges::sort(carriers, {}, &Allotments::Carrier::node);
  const Allotments::Deal deal = dealer_.Step(
      {.totals = totals, .carriers = carriers, .complete = sight.intent_known && sight.Complete()});
  for (RegionShare& share : shares) {
    const auto told = deal.told.find(AsCarrier(share.region));
    if (told == deal.told.end()) continue;
    share.allotments.insert(share.allotments.end(), told->second.begin(), told->second.end());
  }
}

}  // namespace hs
