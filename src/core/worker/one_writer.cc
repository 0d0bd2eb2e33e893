#include "core/worker/one_writer.h"

#include <algorithm>
#include <set>

#include "core/model/in_place.h"
#include "core/model/mounts.h"
#include "core/model/places.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

const DesiredService* WantedAs(const std::vector<DesiredService>& wanted, const std::string& name) {
  const auto found = std::ranges::find(
      wanted, name, [](const DesiredService& service) -> const std::string& { return service.spec.name; });
  return found == wanted.end() ? nullptr : &*found;
}

// Directly or through other services.
bool WaitsFor(const std::vector<DesiredService>& wanted, const std::string& service,
              const std::string& awaited) {
  std::set<std::string> seen{service};
  for (std::vector<std::string> open{service}; !open.empty();) {
    const DesiredService* next = WantedAs(wanted, open.back());
    open.pop_back();
    if (next == nullptr) continue;
    for (const Dependency& dependency : next->spec.depends_on) {
      if (seen.insert(dependency.service).second) open.push_back(dependency.service);
    }
  }
  return seen.contains(awaited);
}

bool HasOneReplicaOnABox(const DesiredService& service) {
  return service.spec.global ||
         (service.replicas <= 1 && !ScalesOut(service.spec) && StopsFirst(service.spec, service.replicas));
}

}  // namespace

bool ExcludeEachOther(const std::vector<DesiredService>& wanted, const ServiceSpec& a, const ServiceSpec& b) {
  if (!WrittenByBoth(a, b)) return false;
  const DesiredService* of_a = WantedAs(wanted, a.name);
  const DesiredService* of_b = WantedAs(wanted, b.name);
  if (of_a == nullptr) return true;
  // A predecessor that may run beside it serves until `a` does.
  if (of_b == nullptr) return std::ranges::count(of_a->succeeds, b.name) == 0;
  if (!HasOneReplicaOnABox(*of_a)) return false;
  // `b` hands the place over. Its old version stays for as long as its new one waits for `a`.
  return of_a == of_b || (!WrittenByBoth(a, of_b->spec) && !WaitsFor(wanted, b.name, a.name));
}

bool MayWriteUnderAnotherName(const std::vector<DesiredService>& wanted, const ServiceSpec& a,
                              const ServiceSpec& b) {
  if (!WrittenPlace(a, PlaceKind::kBoxPath) || !WrittenPlace(b, PlaceKind::kBoxPath)) return false;
  const DesiredService* of_a = WantedAs(wanted, a.name);
  return of_a != nullptr && WantedAs(wanted, b.name) == nullptr &&
         std::ranges::count(of_a->succeeds, b.name) == 0;
}

bool WritesServerAlone(const ServiceSpec& spec) {
  return !spec.global && WritesAlone(spec) && WrittenPlace(spec, PlaceKind::kServer);
}

bool ExcludeEachOtherAcrossBoxes(const std::vector<DesiredService>& wanted, ServiceSpec a,
                                 const ServiceSpec& b) {
  const DesiredService* of_a = WantedAs(wanted, a.name);
  if (!WritesServerAlone(a) || (of_a != nullptr && of_a->spec.global)) return false;
  std::erase_if(a.mounts, [](const Mount& mount) {
    const auto place = PlaceOfMount(mount);
    return !place || place->kind != PlaceKind::kServer;
  });
  return ExcludeEachOther(wanted, a, b);
}

}  // namespace hs
