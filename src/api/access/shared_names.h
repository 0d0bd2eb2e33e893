// Names the volumes and secrets that a stack has in common with other stacks. Both have one name in the whole cluster.
#pragma once

#include <string>
#include <vector>

#include "core/node/view.h"

namespace hs {

// One sentence for each service and thing.
std::vector<std::string> SharedNameRemarks(const NodeView& view, const StackSpec& stack);

}  // namespace hs
