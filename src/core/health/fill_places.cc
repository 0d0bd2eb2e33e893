#include "core/health/fill_places.h"

#include <algorithm>

#include "core/model/sleep.h"

namespace hs {

std::string FillPlaceOf(const Mount& mount) {
  if (mount.read_only || mount.source.empty() || mount.source.find_first_of("\t\n") != std::string::npos)
    return {};
  if (mount.kind == MountKind::kHostPath) return "the path " + mount.source;
  const bool is_volume = mount.kind == MountKind::kVolume || mount.kind == MountKind::kNetwork;
  return is_volume ? "the volume " + mount.source : "";
}

bool KeepsFillPlaces(const DesiredService& service) { return service.spec.cron || SleepsWhenIdle(service); }

std::map<std::string, MirrorSpace> MirrorSpacesOn(
    NodeId self, std::span<const MirrorOrder> orders,
    const std::map<NodeId, std::span<const MirrorStatus>>& sides) {
  std::map<std::string, MirrorSpace> spaces;
  for (const MirrorOrder& order : orders) {
    MirrorSpace space;
    for (const NodeId box : order.boxes) {
      const auto reported = sides.find(box);
      if (reported == sides.end()) continue;
      for (const MirrorStatus& side : reported->second) {
        if (side.id != order.id) continue;
        if (box == self) space.size_bytes = side.size_bytes;
        space.used_bytes = std::max(space.used_bytes, side.used_bytes);
      }
    }
    if (space.size_bytes > 0 && space.used_bytes > 0 && !order.volumes.empty())
      spaces["the mirrored volume " + order.volumes.front()] = space;
  }
  return spaces;
}

DiskRoom RoomOfMirror(DiskRoom disk, const MirrorSpace& mirror) {
  disk.free.bytes += mirror.size_bytes - std::min(mirror.size_bytes, mirror.used_bytes);
  disk.total.inodes = 0;
  return disk;
}

}  // namespace hs
