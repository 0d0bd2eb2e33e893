// How large the headers of a request or an answer may be, and what a client is told above that.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

// Lines of the global section, of the defaults, of a frontend that clients enter, and of in_SERVICE.
std::string RenderHeaderRoom();
std::string RenderUnreadRequest();
std::string RenderRequestLimit();
std::string RenderAnswerLimit(const DoorConfig& config);

// Like RenderRefusal, for a replica that closed the connection or whose answer HAProxy could not read.
std::string UnreadAnswerPath(const DoorConfig& config);
std::string RenderUnreadAnswer();

}  // namespace hs
