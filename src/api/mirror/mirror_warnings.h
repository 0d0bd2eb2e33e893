// What `plan` and `deploy` say about the two boxes of a mirror: a file system that reserves no room, and a long way between them.
#pragma once

#include <string>
#include <vector>

#include "core/node/view.h"

namespace hs {

// One clause each, without a full stop. `second` may be zero.
std::vector<std::string> MirrorWarnings(const NodeView& view, const std::string& volume, NodeId first,
                                        NodeId second);

}  // namespace hs
