// stop and start, of a service or of all services of a stack (core/intent/notes.h).
#pragma once

#include "api/routes.h"

namespace hs {

bool IsStopped(const NodeView& view, const DesiredService& service);

// The path names a service or a stack.
ApiResult PostStop(const RouteCall& call);
ApiResult PostStart(const RouteCall& call);

}  // namespace hs
