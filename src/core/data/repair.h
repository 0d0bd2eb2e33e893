// What a box does with a copy that it has: which holders get one, and whether its own copy goes.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/data/holders.h"
#include "core/data/object.h"

namespace hs {

// What another holder has under the same name.
struct HolderAnswer {
  bool answered = false;
  std::optional<ObjectRecord> record;
  bool cached = false;  // it keeps the copy only because it read it
};

struct RepairPlan {
  std::vector<NodeId> give_to;
  bool drop = false;
};

// `answers`: one for each of `care.others`. Nothing is done until all have answered.
RepairPlan PlanRepair(const ObjectRecord& record, bool cached, const CopyCare& care,
                      const std::vector<HolderAnswer>& answers, std::uint64_t now_us);

// A part is left alone for this long after its put, and after the end of its upload: a completion may be under way.
inline constexpr std::uint64_t kOrphanAgeUs = 600'000'000;

// Whether a part belongs to nothing. `object`, `mark`: the newest records of its object and its upload, or null. All boxes
// must have answered.
bool IsOrphan(const ObjectRecord& part, const ObjectRecord* object, const ObjectRecord* mark,
              std::uint64_t now_us);

}  // namespace hs
