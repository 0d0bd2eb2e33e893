#include "core/door/door_versions.h"

#include <algorithm>
#include <tuple>

namespace hs {

std::vector<DoorVersion> ChooseDoorVersions(SpecHash wanted, std::vector<VersionPlace> places) {
  using enum ReplicaState;
  std::erase_if(places, [](const VersionPlace& place) {
    return place.state != kRunning && place.state != kDraining && place.state != kStarting;
  });
  std::ranges::stable_sort(places, {}, [](const VersionPlace& place) {
    return std::tuple(place.state == kStarting, place.state == kDraining, !place.is_here);
  });
  std::vector<DoorVersion> versions;
  for (const VersionPlace& place : places) {
    auto version = std::ranges::find(versions, place.version, &DoorVersion::hash);
    if (version == versions.end()) {
      if (versions.size() == 2) continue;
      version = versions.insert(version, {place.version, place.is_here ? "" : place.server});
    }
    if (place.is_here && version->replica.empty()) version->replica = place.server;
  }
  if (versions.size() < 2) return {};
  if (versions.front().hash == wanted) std::ranges::reverse(versions);
  return versions;
}

}  // namespace hs
