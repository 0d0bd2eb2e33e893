// Which logs a request means, and which boxes may have them. Pure.
//
// No list says where a service has ever run, so all boxes are asked for it. A replica that is known is asked for on its box.
#pragma once

#include <cstddef>
#include <string>

#include "api/api.h"

namespace hs {

// In a larger cluster, boxes beyond these are asked only where reports or events name a replica there.
inline constexpr std::size_t kLogBoxesMax = 256;

// `command` with its names, sources and boxes, or the error. `words` has commas between them. Each is a service, a replica or
// a stack, in this order; "STACK/" is always the stack. A stack includes the services of its earlier revisions.
ApiResult FindLogSources(const NodeView& view, const std::string& words, ReadLogsCommand command);

ApiResponse NoSuchLogs(const std::string& word);  // 404

}  // namespace hs
