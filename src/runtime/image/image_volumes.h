// Gives each VOLUME of an image a volume of its service's own, as Compose does.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "wire/compose/compose.h"

namespace hs {

// Whether the service gets such volumes. Several replicas would have to share one, and scheduled runs and jobs stay free to run on any box.
bool KeepsImageVolumes(const ServiceSpec& spec);

// Whether a VOLUME without a volume needs a folder of the replica to be writable.
bool NeedsImageScratch(const ServiceSpec& spec);

std::string NotKeptWarning(const std::string& path);

// The paths among `volumes` of an image that lie in no mount of the service. Normal and sorted.
std::vector<std::string> UnmountedVolumes(const ServiceSpec& spec, const std::vector<std::string>& volumes);

// After BringImages. `unchanged`: services that run without these volumes and would not restart otherwise; a restart
// would delete what they wrote. `volumes_from` passes these volumes on, but not in place of one that a service has in `present`.
// Returns warnings.
std::vector<std::string> AddImageVolumes(ComposeFile& compose, const std::set<std::string>& unchanged = {},
                                         const StackSpec& present = {});

}  // namespace hs
