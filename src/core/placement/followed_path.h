// Which record of a path draws a service that has no record of its own: that of its former name, or of a service that
// shares the path. Pure functions.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "core/model/path_record.h"
#include "core/model/places.h"
#include "core/placement/fleet.h"

namespace hs {

// Appends the paths of a box that the service mounts.
void AddBoxPaths(const ServiceSpec& spec, std::vector<DataPlace>& paths);

// Constraints that exclude a record's box say that another box's path is meant. Null: there is none.
const PathRecord* RecordToFollow(std::span<const PathRecord> records, const std::vector<DataPlace>& paths,
                                 const ServiceSpec& spec, const Fleet& fleet,
                                 const std::function<bool(BoxIndex)>& runs_on);

}  // namespace hs
