#include "core/controller/sleep_facts.h"

#include <algorithm>
#include <map>

#include "core/control/asking.h"
#include "core/intent/quota.h"
#include "core/model/notes.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

// An app may end once or twice because its database has only just started.
constexpr std::uint32_t kEndsOfFailedStart = 3;
// A process without a health check is healthy from its start, also one that ends at once.
constexpr Duration kTrialWell = 1s;

// Replicas of the wanted version of each service, on present boxes.
template <typename Use>
void ForWantedReplicas(const Sight& sight, const Use& use) {
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : observed.report->replicas) {
      const DesiredService* service = FindDesired(sight.wanted.asked(), status.service);
      if (service != nullptr && service->hash == status.spec) use(*service, node, status);
    }
  }
}

}  // namespace

std::set<std::string> InUseHere(const Sight& sight) {
  std::set<std::string> used;
  for (const auto& [node, observed] : sight.Reports()) {
    const Member* member = sight.members.Find(node);
    if (member != nullptr && (IsPresent(member->state) || member->state == MemberState::kAgentDown))
      used.insert(observed.report->in_use.begin(), observed.report->in_use.end());
  }
  return used;
}

std::set<std::string> InUseAnywhere(const Sight& sight) {
  std::set<std::string> used = InUseHere(sight);
  for (const RegionReport* summary : sight.summaries) {
    if (summary->region != sight.map.own() && sight.map.Has(summary->region))
      used.insert(summary->in_use.begin(), summary->in_use.end());
  }
  return used;
}

std::set<std::string> CrashingServices(const Sight& sight) {
  std::set<std::string> crashing;
  ForWantedReplicas(sight, [&](const DesiredService&, NodeId, const ReplicaStatus& status) {
    const std::uint32_t ends = status.restarts + (status.state == ReplicaState::kBackoff ? 1 : 0);
    if (IsAiling(status) && (ends >= kEndsOfFailedStart || status.state == ReplicaState::kDone))
      crashing.insert(status.service);
  });
  return crashing;
}

std::int64_t ShortfallWith(const Sight& sight, const std::set<std::string>& awake) {
  const std::vector<QuotaDoc> quotas = Quotas(sight.documents);
  std::vector<ShareRequest> requests = RequestsOf(sight.wanted.asked(), {}, quotas);
  std::erase_if(requests, [&](const ShareRequest& request) {
    return SleepsWhenIdle(*FindDesired(sight.wanted.asked(), request.service)) &&
           !awake.contains(request.service);
  });
  for (ShareRequest& request : requests) request.demand = request.min;
  const auto rooms = RoomsOf(BoxesOf(sight.now, sight.members, sight.NotForWork()));
  std::int64_t shortfall = 0;
  for (const ShareGrant& grant : ShareOut(std::move(requests), ClassQuotasOf(quotas), rooms))
    shortfall += grant.short_by;
  return shortfall;
}

Writes TriedNotesDue(const Sight& sight, const HealthWatch& health) {
  std::map<std::string, std::set<NodeId>> boxes;
  ForWantedReplicas(sight, [&](const DesiredService& service, NodeId node, const ReplicaStatus& status) {
    if (!MaySleep(service.spec) || !IsServing(status)) return;
    const Time since = health.WellSince(status.id);
    if (service.tried_on ||
        (since != kNever && sight.now - since >= std::max(kTrialWell, service.spec.update.monitor)))
      boxes[status.service].insert(node);
  });
  Writes writes;
  for (const auto& [name, serving] : boxes) {
    const DesiredService& service = *FindDesired(sight.wanted.asked(), name);
    // Two regions with a replica each must not overwrite each other.
    const bool of_other_region =
        service.tried_on && sight.map.Several() && sight.Here().Find(service.tried_on) == nullptr;
    if (!serving.contains(service.tried_on) && !of_other_region)
      writes.push_back(TriedNote(service.stack, name).Write({service.hash, *serving.begin()}));
  }
  return writes;
}

}  // namespace hs
