// What `why` and the conditions say about a service that more replicas do not help (core/control/futility.h).
#pragma once

#include <optional>

#include "api/why/why_parts.h"

namespace hs {

// Returns the autoscaler's verdict with advice, while that verdict holds.
std::optional<Finding> FutileScaling(const NodeView& view, const DesiredService& service);
// Puts that verdict before what else was found.
void AddFutileScaling(const NodeView& view, const DesiredService& service, Finding& found);

}  // namespace hs
