// How was X at an earlier time? Told from the events alone: what was measured and reported then is not kept.
//
// The last thing that happened to each replica until then is how it was. Pure.
#pragma once

#include <string_view>

#include "api/why/why.h"

namespace hs {

// Of a service, replica, node, stack, or "cluster". Fails when the events do not reach back so far, or know nothing of it.
Result<Why> ExplainThen(const NodeView& view, std::string_view subject, WallMs at_ms);

}  // namespace hs
