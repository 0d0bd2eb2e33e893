// How large the headers of a request or an answer may be, and what a client is told above that.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

// Lines of the global section, of the defaults, of a frontend that clients enter, and of in_SERVICE.
std::string RenderHeaderRoom(const DoorConfig& config);
std::string RenderUnreadRequest(const DoorConfig& config);
std::string RenderRequestLimit(const DoorConfig& config);
std::string RenderAnswerLimit(const DoorConfig& config);

// Lines of the defaults. HAProxy copies a whole buffer for each request that it may retry; from 3.4 on a small one will do.
std::string RenderSmallRetries();

// Like RenderRefusal, for a replica that closed the connection or whose answer HAProxy could not read.
std::string UnreadAnswerPath(const DoorConfig& config);
std::string RenderUnreadAnswer(const DoorConfig& config);

}  // namespace hs
