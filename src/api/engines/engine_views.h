// The members of etcd and of the bus, as JSON, metrics and alerts. core/engines/life_cycle_status.h decides. Pure.
#pragma once

#include <vector>

#include "api/json.h"
#include "api/load/exposition.h"
#include "core/alerting/alert_tracker.h"
#include "core/node/view.h"

namespace hs {

// Adds the key `engines`, where one is needed or has members.
void AddEnginesJson(const NodeView& view, json::object& out);
void EngineMetrics(const NodeView& view, Exposition& out);
void AddEngineAlerts(const NodeView& view, std::vector<Alert>& alerts);
// The boxes with a member of any engine.
std::vector<NodeId> BoxesOfEngines(const NodeView& view);

}  // namespace hs
