// Boxes that do not reach the store of `data backing`, or are refused there. Pure.
#pragma once

#include <vector>

#include "api/find.h"

namespace hs {

std::vector<NodesSaying> BackingTroubles(const NodeView& view);

}  // namespace hs
