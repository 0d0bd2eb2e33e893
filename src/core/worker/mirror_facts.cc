#include "core/worker/mirror_facts.h"

#include <algorithm>
#include <set>

#include "core/intent/affinity_groups.h"
#include "core/intent/mirror_notes.h"
#include "core/model/places.h"

namespace hs {

bool IsMountedWriter(const MirrorStatus& status, NodeId box) {
  const bool mounted = status.state == MirrorState::kWriting || status.state == MirrorState::kHeld ||
                       status.state == MirrorState::kYielding;
  return mounted && status.record.writer == box;
}

const MirrorStatus* MirrorFacts::StatusOf(const std::string& id) const {
  return FindMirrorStatus(statuses, id);
}

const MirrorOrder* MirrorFacts::OrderOf(const std::string& volume) const {
  for (const MirrorOrder& order : orders) {
    const MirrorStatus* status = StatusOf(order.id);
    if (status != nullptr && IsMountedWriter(*status, self) && std::ranges::count(order.volumes, volume) > 0)
      return &order;
  }
  return MirrorOfVolume(orders, volume);
}

NodeId MirrorFacts::PlaceOf(const std::string& volume) const {
  const VolumeDoc* place = FindVolume(documents, volume);
  return place == nullptr ? NodeId{} : place->box;
}

std::vector<const DesiredService*> MirrorFacts::ServicesOf(const MirrorOrder& order) const {
  std::set<std::string> groups;
  for (const DesiredService& service : services) {
    const auto mounts = [&](const std::string& volume) { return MountsVolume(service.spec, volume); };
    if (!service.group.name.empty() && std::ranges::any_of(order.volumes, mounts))
      groups.insert(service.group.name);
  }
  std::vector<const DesiredService*> bound;
  for (const DesiredService& service : services) {
    if (groups.contains(service.group.name)) bound.push_back(&service);
  }
  return bound;
}

bool MirrorFacts::IsWantedPlain(const std::string& volume) const {
  return std::ranges::any_of(services, [&](const DesiredService& service) {
    return !service.group.survives && MountsVolume(service.spec, volume);
  });
}

bool MirrorFacts::IsToBeMirrored(const std::string& volume) const {
  const VolumeDoc* place = able ? FindVolume(documents, volume) : nullptr;
  if (place == nullptr || place->box != self || place->state != VolumeState::kHere) return false;
  const auto mounts = [&](const DesiredService& service) { return MountsVolume(service.spec, volume); };
  return std::ranges::any_of(services, mounts) && !IsWantedPlain(volume) &&
         MirrorOfVolume(orders, volume) == nullptr && !IsPlaceOutdated(documents, volume, self);
}

}  // namespace hs
