// Routes of other proxies as routes of doors. None becomes wider than it was.
//
// A route that doors cannot follow is left out and named. Where a wider route would then get its requests, doors answer 403.
#pragma once

#include <string>
#include <vector>

#include "wire/elsewhere/service.h"

namespace hs::elsewhere {

struct Route {
  std::string origin;          // the object that has it
  Service* service = nullptr;  // null only with `why_not`
  int port = 0;                // in the container; 0: its first one
  std::string host;            // empty: any
  std::string path = "/";      // with all below it
  std::string rule;            // of Traefik, in place of host and path
  std::string shown;           // as it was written, if that is not host and path
  bool tls = false;
  std::vector<std::string> users, from, ask_headers, middlewares;
  std::string ask, strip;
  std::string why_not;    // it is left out
  bool for_some = false;  // it may let only some people in, in a way that is not known
};

// Of two routes for the same requests, the first one counts.
void SettleRoutes(std::vector<Route> routes, Shared& shared);

}  // namespace hs::elsewhere
