// The zone of a box: its label `zone`. Boxes without one share the zone with the empty name.
#pragma once

#include <string_view>

#include "core/model/member.h"

namespace hs {

inline std::string_view ZoneOf(const Member& member) {
  const auto zone = member.meta->labels.find("zone");
  return zone == member.meta->labels.end() ? std::string_view() : std::string_view(zone->second);
}

}  // namespace hs
