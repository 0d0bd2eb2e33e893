// x-http.sticky: a cookie keeps a client with one replica, whichever door it comes to.
//
// The cookie is BOX.REPLICA. The replica's own node sets it, a door reads the first part, and that node the second. No door
// remembers anything. A map lists the servers that are ready; a cookie that names another one is ignored and replaced.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

std::string StickyPath(const DoorConfig& config);

// BACKEND/PART -> server.
Routes StickyServersOf(const DoorTable& table, const DoorConfig& config);

// Lines of b_SERVICE and of in_SERVICE; none for a service without the cookie.
std::string RenderStickyBox(const DoorService& service, const DoorConfig& config);
std::string RenderStickyReplica(const DoorService& service, const DoorConfig& config);

}  // namespace hs
