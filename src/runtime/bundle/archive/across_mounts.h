// What takes the place of rename(2) where a copy reaches into another mount, such as a volume below its target.
#pragma once

#include <string>

#include "base/result.h"

namespace hs::bundle {

// Copies `name` in the directory `from` to `as` in `to`, with all that an archive keeps. The copy is made and compared in a
// draft folder, and replaces what is there in one step.
Result<void> CopyAcrossMounts(int from, const std::string& name, int to, const std::string& as);

}  // namespace hs::bundle
