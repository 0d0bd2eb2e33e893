// Begins, ends and shows the maintenance of a service, during which doors answer its requests with 503.
#pragma once

#include <string>
#include <vector>

#include "api/json.h"
#include "api/routes.h"

namespace hs {

// A second call replaces the allowed addresses.
ApiResult PutMaintenance(const RouteCall& call);
ApiResult DeleteMaintenance(const RouteCall& call);

json::array MaintenanceJson(const NodeView& view);
// Adds a sentence if the service is in maintenance, unless `lines` has it.
void AddMaintenanceLine(const NodeView& view, const DesiredService& service, std::vector<std::string>& lines);

}  // namespace hs
