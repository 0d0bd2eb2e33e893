#include "core/worker/needs.h"

#include <algorithm>

#include "core/model/awaited_port.h"
#include "core/model/members.h"
#include "core/model/numbered.h"
#include "core/network/peers.h"

namespace hs {
namespace {

bool HasRunningReplica(const DoorService& service) {
  return std::ranges::any_of(service.servers, [](const DoorServer& server) {
    return server.state == ServerState::kReady && !IsStarting(server);
  });
}

bool IsAway(const std::string& name, const std::vector<DesiredService>& wanted, const DoorTable& table) {
  const auto found = std::ranges::lower_bound(
      wanted, name, {}, [](const DesiredService& one) -> const std::string& { return one.spec.name; });
  if (found == wanted.end() || found->spec.name != name || found->done || found->replicas == 0) return false;
  const DoorService* service = FindInDoor(table, StoredNameOf(found->spec));  // one number is enough
  return service != nullptr && !HasRunningReplica(*service);
}

// Whether it is one of several members of a cluster, of which one has no running replica.
bool LacksMember(const DoorService& own, const std::vector<DesiredService>& wanted, const DoorTable& table) {
  bool is_member = false, has_others = false, lacks = false;
  for (const DesiredService& one : wanted) {
    const DoorService* member =
        CanKeepAddress(one.spec, one.replicas) ? FindInDoor(table, one.spec.name) : nullptr;
    if (member == nullptr || !ArePeers(own, *member)) continue;
    (member == &own ? is_member : has_others) = true;
    lacks = lacks || !HasRunningReplica(*member);
  }
  return is_member && has_others && lacks;
}

// One whose condition is not met goes first.
std::optional<AbsentDependency> AbsentDependencyOf(const ServiceSpec& spec,
                                                   const std::vector<DesiredService>& wanted,
                                                   const DoorTable& table) {
  std::optional<AbsentDependency> absent;
  for (const Dependency& on : spec.depends_on) {
    if (on.condition == DependencyCondition::kCompleted || !IsAway(on.service, wanted, table)) continue;
    const bool by_port = std::ranges::any_of(wanted, [&](const DesiredService& one) {
      return one.spec.name == on.service && DependentsAwaitPort(one.spec, wanted);
    });
    const bool unmet = on.condition == DependencyCondition::kHealthy || by_port ||
                       std::ranges::none_of(FindInDoor(table, on.service)->servers, IsStarting);
    if (!absent || (unmet && !absent->unmet)) absent = {on.service, unmet};
  }
  return absent;
}

}  // namespace

OthersAway WhoNeedsOthers(const Supervisor& here, const std::vector<DesiredService>& wanted,
                          const DoorTable& table) {
  OthersAway away;
  for (const ReplicaStatus& status : here.statuses()) {
    const ServiceSpec* spec = here.SpecOf(status.id);
    if (spec == nullptr || spec->health.kind == HealthKind::kNone) continue;
    const DoorService* service = FindInDoor(table, spec->name);
    if (AbsentDependencyOf(*spec, wanted, table) ||
        (service != nullptr && LacksMember(*service, wanted, table)))
      away.needed_by.insert(spec->name);
  }
  for (const DesiredService& one : wanted) {
    if (auto absent = AbsentDependencyOf(one.spec, wanted, table))
      away.dependencies.emplace(one.spec.name, *std::move(absent));
  }
  return away;
}

}  // namespace hs
