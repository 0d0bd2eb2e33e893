#include "core/worker/teardown.h"

#include <algorithm>
#include <set>
#include <string_view>

#include "core/worker/stop_order.h"

namespace hs {
namespace {

// A process that outlives its grace by so long hangs in the kernel.
constexpr Duration kKilledWithin = 15s;

bool IsStopped(const DesiredService& service) {
  return service.replicas == 0 && !service.done && !service.held;
}

bool StillCalls(const ReplicaStatus& status, const ServiceSpec& spec, WallMs now_ms) {
  const bool hangs = status.state == ReplicaState::kStopping &&
                     now_ms - status.since_ms > ToMs(spec.stop_grace + kKilledWithin);
  return status.pid != 0 && !hangs;
}

}  // namespace

std::map<std::string, std::string> HeldByCallers(const Wanted& wanted, const NodeReports& reports,
                                                 const MemberTable& members, WallMs now_ms) {
  std::map<std::string_view, const ServiceSpec*> ending;
  for (const DesiredService& service : wanted.removed()) ending.emplace(service.spec.name, &service.spec);
  for (const DesiredService& service : wanted.services())
    if (IsStopped(service)) ending.emplace(service.spec.name, &service.spec);
  if (ending.size() < 2) return {};

  std::set<std::string> callers;
  for (const auto& [node, seen] : reports) {
    const Member* const member = members.Find(node);
    if (member == nullptr || !IsPresent(member->state)) continue;
    for (const ReplicaStatus& status : seen.report->replicas) {
      const auto spec = ending.find(status.service);
      if (spec != ending.end() && StillCalls(status, *spec->second, now_ms)) callers.insert(status.service);
    }
  }
  if (callers.empty()) return {};

  StopOrder order;
  for (const auto* services : {&wanted.services(), &wanted.removed()})
    for (const DesiredService& service : *services) order.Add(service.spec);
  std::map<std::string, std::string> held;
  for (const std::string& caller : callers) {
    for (const std::string& needed : order.NeededBy({caller}))
      if (callers.contains(needed)) held.emplace(needed, caller);
  }
  return held;
}

std::vector<DesiredService> WithRemovedServices(const Wanted& wanted) {
  std::vector<DesiredService> all = wanted.services();
  for (DesiredService service : wanted.removed()) {
    service.spec.http.reset();
    service.spec.more_routes.clear();
    service.spec.route_rules.clear();
    service.spec.tls = {};
    service.spec.ports.clear();
    service.succeeds.clear();
    service.sleep = SleepState::kFailed;  // no call waits for it
    all.push_back(std::move(service));
  }
  std::ranges::sort(all, {}, [](const DesiredService& one) -> const std::string& { return one.spec.name; });
  return all;
}

}  // namespace hs
