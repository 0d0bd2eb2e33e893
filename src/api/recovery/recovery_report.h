// Says what a recovery has brought back so far, and what it has not. Pure functions.
//
// A volume counts as back only if this cluster has recorded the backup that it loaded, and a stack only if it is
// healthy. Everything that the lost cluster had is in exactly one of the lists.
#pragma once

#include <string>
#include <vector>

#include "api/routes.h"
#include "core/model/recovery.h"

namespace hs {

// Each entry is one sentence.
struct RecoveryReport {
  std::vector<std::string> back;
  std::vector<std::string> restoring;  // Data is being transferred, which may take any time.
  std::vector<std::string> waiting;    // It may still come back by itself.
  std::vector<std::string> missing;    // It needs a person.
  std::vector<std::string> remarks;    // A drill does not start it, and that is no fault.
};
RecoveryReport ReportOnRecovery(const NodeView& view, const RecoveryRecord& record);

ApiResult GetRecovery(const RouteCall& call);

}  // namespace hs
