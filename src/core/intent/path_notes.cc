#include "core/intent/path_notes.h"

#include <algorithm>

#include "core/model/places.h"
#include "core/model/sleep.h"

namespace hs {

std::vector<PathRecord> BindingRecords(const std::vector<PathRecord>& records, const ServiceSpec& spec) {
  std::vector<PathRecord> own;
  if (spec.global || spec.survive > 0) return own;
  for (const PathRecord& record : records) {
    const auto shows = [&](const DataPlace& place) {
      return ShareBytes(place, PlaceOfPathName(record.path));
    };
    if (record.binds && record.service == spec.name && std::ranges::any_of(PlacesOfService(spec), shows))
      own.push_back(record);
  }
  return own;
}

std::vector<PathRecord> RecordsDue(const std::vector<DesiredService>& asked, const ServiceSpec& version,
                                   NodeId box, const Labels& labels) {
  std::vector<PathRecord> due;
  if (version.global || !WrittenPlace(version, PlaceKind::kBoxPath)) return due;
  const auto service = std::ranges::find(
      asked, version.name, [](const DesiredService& each) -> const std::string& { return each.spec.name; });
  if (service == asked.end()) return due;
  const bool alone = service->replicas <= 1 && service->spec.replicas <= 1 && !ScalesOut(service->spec);
  // A mirror must fail over, whatever else its services write.
  const bool binds = alone && !service->group.survives;
  for (const DataPlace& place : PlacesOfService(version)) {
    if (place.kind == PlaceKind::kBoxPath && place.writes && !IsServed(place, labels))
      due.push_back({version.name, place.Name(), box, binds});
  }
  return due;
}

}  // namespace hs
