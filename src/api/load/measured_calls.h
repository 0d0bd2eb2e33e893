// Who calls whom, as the boxes counted it: for `top`, `why`, the web page and /metrics.
//
// Rates are those that this node has heard of. Every answer with rates also names the boxes whose calls it lacks.
#pragma once

#include <string>
#include <vector>

#include "api/json.h"
#include "api/load/exposition.h"
#include "core/node/view.h"

namespace hs {

// Adds `calls` (the 500 pairs with the most bytes; the rest as one with empty names) and `calls_missing`.
void AddCallsToTop(const NodeView& view, json::object& top);

// Lines for `why`: the service's heaviest pairs, and what its pull does. None for a service without both.
std::vector<std::string> TrafficWords(const NodeView& view, const DesiredService& service);

// Of this node's own callers.
void CallMetrics(const CallTotalsByPair& totals, Exposition& out);

}  // namespace hs
