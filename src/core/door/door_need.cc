#include "core/door/door_need.h"

#include <algorithm>

namespace hs {
namespace {

// Only a plain process without a route, a port or a check gives no sign that it listens.
bool ExpectsRequests(const ServiceSpec& spec) {
  return spec.http || !spec.ports.empty() || spec.health.kind != HealthKind::kNone || spec.container;
}

// A box whose inbound port refuses while its agent restarts can be taken for dead (core/health/evidence.h). That must not
// move a volume, or change which side of a cut is the greater one.
bool DependsOnProofOfDeath(const ServiceSpec& spec) {
  return spec.singleton != Singleton::kNone ||
         std::ranges::find(spec.mounts, MountKind::kVolume, &Mount::kind) != spec.mounts.end();
}

}  // namespace

bool NeedsHaproxy(const std::vector<DesiredService>& services, const DoorTable& table, bool has_door) {
  return std::ranges::any_of(services, [&](const DesiredService& service) {
    if (DependsOnProofOfDeath(service.spec)) return true;
    if (!ExpectsRequests(service.spec)) return false;
    if (has_door) return true;
    const auto row = std::ranges::lower_bound(table.services, service.spec.name, {}, &DoorService::name);
    return row != table.services.end() && row->name == service.spec.name && !row->local.empty();
  });
}

}  // namespace hs
