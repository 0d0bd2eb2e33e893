// Routes that ask the box of a volume for a backup, and say what became of that: core/backup/backup_request.h. Pure.
#pragma once

#include "api/routes.h"

namespace hs {

ApiResult PostBackupNow(const RouteCall& call);
// {volume, state, began_ms, backup, text, stops}. `state`, of the last request: none, running, done or failed. `stops`: the
// services that a backup would stop. `refusal`, if present: why none can be made now.
ApiResult GetBackupNow(const RouteCall& call);

}  // namespace hs
