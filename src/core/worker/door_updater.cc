#include "core/worker/door_updater.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/door/door_table.h"
#include "core/door/forwarders.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/identities.h"
#include "core/model/notes.h"
#include "core/model/shutdown_label.h"
#include "core/network/kept_addresses.h"
#include "core/network/peers.h"
#include "core/worker/teardown.h"

namespace hs {
namespace {

constexpr Duration kDoorPause = 5ms;
constexpr Duration kDoorPausePerMember = 200us;
constexpr Duration kDoorPauseMax = 25ms;

// Of nodes whose own reports are not here.
std::map<std::string_view, std::vector<SummedServer>> ServingElsewhere(const Sight& sight,
                                                                       const DoorReports& reports) {
  std::map<std::string_view, std::vector<SummedServer>> serving;
  for (const RegionReport* summary : sight.summaries) {
    for (const ServiceInRegion& service : summary->services) {
      for (const ServiceAtNode& at : service.nodes) {
        if (reports.contains(at.node)) continue;
        const Member* member = sight.members.Find(at.node);
        if (member == nullptr || member->state == MemberState::kDead || member->state == MemberState::kLeft)
          continue;
        serving[service.service].push_back({member, &at});
      }
    }
  }
  return serving;
}

void AddIdentities(const Documents& documents, const std::vector<DesiredService>& wanted, DoorTable& table) {
  const Identities identities(documents, wanted);
  for (const DesiredService& one : wanted) {
    const auto service = std::ranges::lower_bound(table.services, one.spec.name, {}, &DoorService::name);
    if (service != table.services.end() && service->name == one.spec.name)
      service->identity = identities.Of(one.spec);
  }
  table.reserved = identities.Addresses();
  std::erase_if(table.reserved, IsKeptAddress);
}

}  // namespace

void DoorUpdater::Soon(Time now, std::size_t members_present) {
  const Duration pause = kDoorPausePerMember * static_cast<std::int64_t>(members_present);
  due_at_ = std::min(due_at_, std::max(now, built_at_ + std::clamp(pause, kDoorPause, kDoorPauseMax)));
}

std::shared_ptr<const DoorTable> DoorUpdater::Take(Time now, DoorTable table) {
  due_at_ = kNever;
  built_at_ = now;
  if (told_ && table == *table_) return nullptr;
  told_ = true;
  table_ = std::make_shared<const DoorTable>(std::move(table));
  return table_;
}

// A box that fell has no door that serves. A restarted agent finds one: until the others have said what they run, its own
// table would name only this box's replicas, and taking the others out would refuse requests that the door can serve.
std::shared_ptr<const DoorTable> DoorUpdater::Build(const Sight& sight, const std::set<NodeId>& removed) {
  if (told_ || box_fell_ || sight.KnowsWhatRuns()) return Take(sight.now, DoorTableOf(sight, removed));
  Wait(std::max(sight.started, sight.map.own_since()) + sight.tunables.start_patience);
  return nullptr;
}

void HideFillingServices(const Documents& documents, const std::vector<DesiredService>& wanted,
                         std::vector<DoorService>& services) {
  for (const DesiredService& one : wanted) {
    const bool is_filled = std::ranges::any_of(one.spec.copies, [&](const BackupPlan& plan) {
      const VolumeDoc* volume = FindVolume(documents, plan.volume);
      if (volume == nullptr) return false;
      // After a failed load, the replica runs on the partial data until the restorer has killed it.
      return volume->state == VolumeState::kReading ||
             (volume->state == VolumeState::kComing && !volume->copy.empty());
    });
    if (!is_filled) continue;
    const auto service = std::ranges::find(services, one.spec.name, &DoorService::name);
    if (service != services.end() && !IsClusterMember(*service)) std::erase_if(service->networks, IsOfPeers);
  }
}

// The own port of an old replica may be that of a route that is gone, and whose guards are gone with it.
void UseWantedPortOfOldReplicas(const Sight& sight, const DoorReports& reports, DoorTable& table) {
  const auto own = reports.find(sight.self);
  if (own == reports.end()) return;
  for (const ReplicaStatus& status : own->second->replicas) {
    const auto spec = sight.wanted.specs().find(status.spec);
    if (spec == sight.wanted.specs().end() ||
        std::ranges::none_of(spec->second.route_rules, &RouteRule::port))
      continue;
    const auto service = std::ranges::find(table.services, status.service, &DoorService::name);
    if (service == table.services.end() || service->port == 0) continue;
    for (DoorServer& server : service->local) {
      if (ReplicaOf(server.name) == status.id) server.address.port = service->port;
    }
  }
}

DoorTable DoorTableOf(const Sight& sight, const std::set<NodeId>& removed) {
  DoorReports reports;
  for (const auto& [key, record] : sight.board.RecordsOf(RecordKind::kNodeReport))
    reports.try_emplace(key.owner, &std::get<NodeReport>(*record.body));
  const std::vector<DesiredService>& ending = sight.wanted.removed();
  const auto with_ending = ending.empty() ? std::vector<DesiredService>{} : WithRemovedServices(sight.wanted);
  DoorTable table = BuildDoorTable({.self = sight.self,
                                    .members = sight.members,
                                    .services = ending.empty() ? sight.wanted.services() : with_ending,
                                    .reports = reports,
                                    .summed = ServingElsewhere(sight, reports)});
  UseWantedPortOfOldReplicas(sight, reports, table);
  HideFillingServices(sight.documents, sight.wanted.services(), table.services);
  const auto keeps = [&](const std::string& stack) {
    return !OwnAddressesNote(stack).In(sight.documents) &&
           (ending.empty() || std::ranges::count(sight.wanted.services(), stack, &DesiredService::stack) > 0);
  };
  AddIdentities(sight.documents, ending.empty() ? sight.wanted.services() : with_ending, table);
  GiveKeptAddresses(keeps, table.services);
  table.refused.assign(removed.begin(), removed.end());
  for (DoorService& service : table.services) {
    if (!TakesVisitors(service)) continue;
    if (auto maintenance = MaintenanceNote(service.stack, service.name).In(sight.documents))
      service.maintenance = std::move(maintenance->allowed);
  }
  const Member* self = sight.members.Find(sight.self);
  table.leaving = sight.drained.contains(sight.self) || (self != nullptr && IsShuttingDown(*self->meta));
  table.forwarders = ChooseForwarders(sight.members, sight.self);
  return table;
}

std::vector<NodeId> BoxesBehind(const DoorTable& table) {
  std::vector<NodeId> boxes;
  for (const DoorService& service : table.services) {
    for (const DoorServer& server : service.servers) {
      if (!server.tls) continue;
      if (const auto id = NodeId::FromHex(server.name)) boxes.push_back(*id);
    }
  }
  std::ranges::sort(boxes);
  boxes.erase(std::unique(boxes.begin(), boxes.end()), boxes.end());
  return boxes;
}

}  // namespace hs
