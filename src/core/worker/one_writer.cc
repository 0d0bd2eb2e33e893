#include "core/worker/one_writer.h"

#include <algorithm>

#include "core/model/in_place.h"

namespace hs {

bool ExcludeEachOther(const std::vector<DesiredService>& wanted, const ServiceSpec& a, const ServiceSpec& b) {
  const auto writes = [](const Mount& mount) {
    return mount.kind == MountKind::kVolume && !mount.read_only && !mount.source.empty();
  };
  const auto both_write = [&](const Mount& mount) {
    const auto same = [&](const Mount& other) { return writes(other) && other.source == mount.source; };
    return writes(mount) && std::ranges::any_of(b.mounts, same);
  };
  if (std::ranges::none_of(a.mounts, both_write)) return false;
  const auto name = [](const DesiredService& service) -> const std::string& { return service.spec.name; };
  const auto of_a = std::ranges::find(wanted, a.name, name);
  const auto of_b = std::ranges::find(wanted, b.name, name);
  if (of_a == wanted.end() || of_b == wanted.end()) return true;
  return of_a == of_b && of_a->replicas <= 1 && !of_a->spec.scale && StopsFirst(of_a->spec, of_a->replicas);
}

}  // namespace hs
