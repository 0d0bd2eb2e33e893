// What takes the place of rename(2) where a copy reaches into another mount, such as a volume below its target.
#pragma once

#include <string>

namespace hs::bundle {

// Copies `name` in the directory `from` to `as` in `to`, with owners, modes and times. Each file is written under another
// name first, and replaces what is there in one step. False: errno says why.
bool CopyAcrossMounts(int from, const std::string& name, int to, const std::string& as);

}  // namespace hs::bundle
