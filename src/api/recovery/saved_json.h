// The file in which a backup of the cluster lies, as JSON. Its stacks have the form of GET /v1/stacks/NAME.
//
// Every later release must read this form. A release that changes it writes a higher "format".
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "core/model/recovery.h"

namespace hs {

std::string SavedClusterToJson(const SavedCluster& saved);
Result<SavedCluster> SavedClusterFromJson(std::string_view text);

}  // namespace hs
