// Which files a new preload (preload_merge.h) would remove from its volume, judged without a look into the volume.
//
// The answer errs on the careful side: it names a file that the service has changed since, which the merge keeps.
// Pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/volumes/preload_merge.h"

namespace hs {

// Sorted. `kept`: paths at which the volume is known to differ from the earlier preloads. A file whose content arrives under
// a new name is not lost, and is left out.
std::vector<std::string> FilesLostBy(const std::vector<PreloadTree>& earlier, const PreloadTree& next,
                                     const std::set<std::string>& kept);

// Whether a merge takes it for a missing folder, and goes on from the preloads before it.
bool IsEmptyPreload(const PreloadTree& preload);

}  // namespace hs
