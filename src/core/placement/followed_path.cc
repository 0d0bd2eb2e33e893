#include "core/placement/followed_path.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

bool NamesItsBox(const ServiceSpec& spec) {
  return std::ranges::any_of(spec.constraints, [](const Constraint& constraint) {
    return constraint.equal && (constraint.label == "node.hostname" || constraint.label == "node.id");
  });
}

}  // namespace

void AddBoxPaths(const ServiceSpec& spec, std::vector<DataPlace>& paths) {
  for (DataPlace& place : PlacesOfService(spec)) {
    if (place.kind == PlaceKind::kBoxPath) paths.push_back(std::move(place));
  }
}

const PathRecord* RecordToFollow(std::span<const PathRecord> records, const std::vector<DataPlace>& paths,
                                 const ServiceSpec& spec, const Fleet& fleet,
                                 const std::function<bool(BoxIndex)>& runs_on) {
  const PathRecord* best = nullptr;
  int best_rank = 0;
  for (const PathRecord& record : records) {
    const BoxIndex box = fleet.Find(record.box);
    if (!record.binds || (box == kNoBox ? NamesItsBox(spec) : !fleet.Fits(box, spec))) continue;
    const bool runs_there = box != kNoBox && runs_on(box);
    for (const DataPlace& path : paths) {
      const int rank = 1 + (path.Name() == record.path ? 2 : 0) + (runs_there ? 1 : 0);
      if (rank <= best_rank || !ShareBytes(path, PlaceOfPathName(record.path))) continue;
      best = &record;
      best_rank = rank;
    }
  }
  return best;
}

}  // namespace hs
