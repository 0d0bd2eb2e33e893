// Routers of Traefik among the labels of services, as they may go into a compose file.
//
// The reader of compose files gives labels the benefit of the doubt: it judges a middleware that it cannot see by its name.
// A converted route gets none. A router stays open only if all that it uses is in the input and known to doors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "wire/elsewhere/service.h"

namespace hs::elsewhere {

// Doors close a router that has a middleware which they do not know.
inline constexpr std::string_view kClosingMiddleware = "closed@file";
inline constexpr std::string_view kRouterLabel = "traefik.http.routers.";

// Whether one has a usual name of a public entry point, such as `websecure`. A router without any is on all.
bool ArePublic(const std::vector<std::string>& entry_points);

// A kind of middleware that doors do not have, and without which a route has the same requests: `compress`.
bool LetsAllIn(std::string_view kind);

// The first argument of each `Host(` or `PathPrefix(` of a rule, whichever `call` is.
std::vector<std::string> ArgumentsOf(std::string_view rule, std::string_view call);

// Closes or removes each router that doors would read as a wider one, with a note.
void NarrowRouters(const std::vector<Service*>& services);

template <typename Services>
std::vector<Service*> PointersTo(Services& services) {
  std::vector<Service*> pointers;
  pointers.reserve(services.size());
  for (Service& service : services) pointers.push_back(&service);
  return pointers;
}

// The variable VIRTUAL_HOST would open all paths of that host.
void DropVirtualHost(Service& service);

}  // namespace hs::elsewhere
