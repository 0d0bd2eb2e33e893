// Which files a new seed (seed_merge.h) would remove from its volume, judged without a look into the volume.
//
// The answer errs on the careful side: it names a file that the service has changed since, which the merge keeps.
// Pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/volumes/seed_merge.h"

namespace hs {

// Sorted. `kept`: paths at which the volume is known to differ from the earlier seeds. A file whose content arrives under
// a new name is not lost, and is left out.
std::vector<std::string> FilesLostBy(const std::vector<SeedTree>& earlier, const SeedTree& next,
                                     const std::set<std::string>& kept);

// Whether a merge takes it for a missing folder, and goes on from the seeds before it.
bool IsEmptySeed(const SeedTree& seed);

}  // namespace hs
