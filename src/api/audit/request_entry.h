// The audit entry of a request to the API.
#pragma once

#include <optional>

#include "api/api.h"

namespace hs {

// With kind, action, subject and outcome. `result`: of Handle(). Nothing for a stranger, for a node, whose caller was recorded
// where it asked, and for a malformed request.
std::optional<AuditEntry> EntryOfRequest(const ApiRequest& request, const ApiResult& result);

}  // namespace hs
