// The handlers of `backup cluster`, and what the other views say of that backup. Pure functions.
#pragma once

#include <optional>
#include <string>

#include "api/conditions/findings.h"
#include "api/routes.h"
#include "core/model/recovery.h"

namespace hs {

ApiResult GetClusterBackup(const RouteCall& call);
ApiResult PutClusterBackup(const RouteCall& call);
ApiResult DeleteClusterBackup(const RouteCall& call);

std::optional<ClusterBackupOrder> ClusterBackupOrderOf(const NodeView& view);
bool IsDrill(const NodeView& view);
inline constexpr const char* kDrillRefusal =
    "this cluster is a drill of homeostat recover, so it changes no backups";

// Returns whole sentences on what the loss of all boxes would cost.
std::string LossOfAllBoxes(const NodeView& view);
void AddClusterBackupCondition(Findings& found);

}  // namespace hs
