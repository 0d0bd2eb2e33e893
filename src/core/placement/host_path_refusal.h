// Tells a box that refuses a service's host paths from one that the file's own constraints exclude.
#pragma once

#include <algorithm>

#include "core/model/host_paths.h"
#include "core/model/member.h"
#include "core/model/mounts.h"

namespace hs {

inline bool RefusesHostPaths(const Labels& labels, const ServiceSpec& spec) {
  return !labels.contains(kHostPathsLabel) && std::ranges::any_of(spec.mounts, IsOfTheBox);
}

}  // namespace hs
