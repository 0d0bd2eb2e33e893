// What `plan` and `deploy` say about x-survive and x-singleton: fence: which services stop once, and what the cluster lacks to keep their promises.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/intent/desired.h"
#include "core/node/view.h"

namespace hs {

// `after`: all services of the cluster once the stack is deployed. One clause each, without a full stop.
std::vector<std::string> MirrorRemarks(const NodeView& view, const std::vector<DesiredService>& after,
                                       std::string_view stack);
// The same from the writes of the deploy.
std::vector<std::string> MirrorRemarks(const NodeView& view, const Writes& writes, std::string_view stack);

// The volumes that the deploy copies into a mirror, or out of one.
std::vector<std::string> VolumesToCopy(const NodeView& view, const std::vector<DesiredService>& after,
                                       std::string_view stack);

}  // namespace hs
