// Which services may use the bus, from a node's view. A pure function.
#pragma once

#include <vector>

#include "core/bus/bus.h"
#include "core/node/view.h"

namespace hs {

// Sorted by name, without their secrets. A replica of an earlier version keeps what that version allows while it runs.
std::vector<BusStack> BusStacksOf(const NodeView& view);

}  // namespace hs
