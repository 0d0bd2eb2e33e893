// Chooses where a door asks for a static file that one version of a service answers with 404.
//
// A page names its scripts by their hash, and only the page's own version has those. A version counts from the start of its
// first replica, so every door knows of it before any page of it is served. It counts until its last replica has drained.
#pragma once

#include <string>
#include <vector>

#include "core/model/door.h"

namespace hs {

// A replica on a reachable box.
struct VersionPlace {
  SpecHash version;
  ReplicaState state = ReplicaState::kRunning;
  bool is_here = false;
  std::string server{};  // of the replica if it is here, and otherwise of its box
};

// Returns two versions, or none if only one runs. The wanted version is the second. Of three, those that serve count first.
std::vector<DoorVersion> ChooseDoorVersions(SpecHash wanted, std::vector<VersionPlace> places);

}  // namespace hs
