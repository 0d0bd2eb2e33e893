// What of the cluster only a person can put right, for `notify`. What heals by itself is not here, or has a patience that
// lets it (core/alerting/alert_tracker.h). Pure.
#pragma once

#include <vector>

#include "core/alerting/alert_tracker.h"
#include "core/node/view.h"

namespace hs {

// `told`: a trouble that people know of ends only when it is really over, and not when the cluster forgets it.
std::vector<Alert> FindAlerts(const NodeView& view, const std::vector<ToldAlert>& told);

}  // namespace hs
