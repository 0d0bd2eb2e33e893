// The alerts of the product, as the agent and the simulator hand them to a Box.
#pragma once

#include "api/alerting/alerts.h"
#include "api/alerting/notify_state.h"
#include "core/box/alert_source.h"

namespace hs {

inline constexpr AlertSource kApiAlerts{FindAlerts, StoredAlertsOf, PackTold, FailingOf, PackFailing};

}  // namespace hs
