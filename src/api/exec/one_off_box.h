// Which box runs a one-off command of a service. Pure functions.
#pragma once

#include "base/result.h"
#include "core/node/view.h"

namespace hs {

// Versions before 0.3 have no one-off commands, copies or forwarding, and ignore what exec has gained since.
bool KnowsOnlyPlainExec(const Member& member);

// The box of its volumes. A service that has other storage and a replica stays with that replica. Any other one may run
// wherever its constraints allow: a box with a replica comes first, then the box that is asked.
Result<NodeId> BoxForOneOff(const NodeView& view, const DesiredService& service);

}  // namespace hs
