// What is wrong with what people keep: objects without room for their copies, and volumes that could not be copied.
#pragma once

#include <vector>

#include "api/find.h"

namespace hs {

std::vector<NodesSaying> DataTroubles(const NodeView& view);
// Those of objects alone.
std::vector<NodesSaying> ObjectTroubles(const NodeView& view);

}  // namespace hs
