#include "core/door/near_replicas.h"

#include <algorithm>

namespace hs {
namespace {

constexpr double kBusyFrom = 0.7;
constexpr double kBusyUntil = 0.5;

}  // namespace

NearReplicas NearAmong(const std::vector<DoorServer>& servers) {
  NearReplicas near;
  bool other_zones = false;
  for (const DoorServer& server : servers) {
    if (server.state != ServerState::kReady || (server.tls && server.names_port == 0)) continue;
    if (server.other_zone) {
      other_zones = true;
      continue;
    }
    auto& group = server.tls ? near.zone : near.box;
    group.insert(group.end(), server.weight, &server);
  }
  if (!other_zones && near.zone.empty()) near.box.clear();
  if (!other_zones) near.zone.clear();
  return near;
}

std::set<std::string> BusyServices(const std::set<std::string>& before, const std::vector<ServiceLoad>& here,
                                   const std::vector<DesiredService>& services) {
  std::set<std::string> busy;
  for (const ServiceLoad& load : here) {
    const auto service =
        std::ranges::lower_bound(services, load.service, {},
                                 [](const DesiredService& of) -> const std::string& { return of.spec.name; });
    if (load.replicas == 0 || service == services.end() || service->spec.name != load.service) continue;
    if (service->spec.networks.empty()) continue;
    const double used = ShareOfThread(static_cast<double>(load.cpu) / load.replicas, service->spec.limits);
    const double with_all_work = used * std::max(service->replicas, load.replicas) / load.replicas;
    if (before.contains(load.service) ? with_all_work >= kBusyUntil : used >= kBusyFrom)
      busy.insert(load.service);
  }
  return busy;
}

}  // namespace hs
