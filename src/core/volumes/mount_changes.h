// Finds the mounts at which a new revision of a stack shows other content than the present one stores there.
//
// Pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/model/workload.h"

namespace hs {

struct MountChange {
  std::string service;
  std::string path;    // in the replica
  std::string before;  // in words: "the volume shop_data"
  std::string after;
  friend bool operator==(const MountChange&, const MountChange&) = default;
};

// Stored content is that of a volume, or of a path of the box that the service may write. A mount that is taken out of the
// file is no change of content, except for the service's own volume, which the file need not name.
std::vector<MountChange> MountChanges(const StackSpec& present, const StackSpec& next);

// One sentence.
std::string ToString(const MountChange& change);

// The name of a volume that belongs to one service and has no name in the file. `target`: a normal absolute path.
std::string AnonymousVolume(std::string_view stack, std::string_view service, std::string_view target);

// The service of the present revision that `service` of a compose file replaces; null: it is new.
const ServiceSpec* PresentService(const StackSpec& present, const ServiceSpec& service);

}  // namespace hs
