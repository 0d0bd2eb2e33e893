#include "runtime/door/whole_hosts.h"

#include <algorithm>

#include "base/text.h"
#include "core/door/door_reach.h"
#include "runtime/door/rules.h"

namespace hs {

bool AllowsWholeHosts(const DoorTable& table) {
  return !HasRules(table) && !HasConfinedContainers(table) &&
         std::ranges::none_of(table.services,
                              [](const DoorService& one) { return one.maintenance.has_value(); });
}

Routes WholeHostsOf(const DoorTable& table, bool secure) {
  Routes hosts;
  if (!AllowsWholeHosts(table)) return hosts;
  // HOST/ sorts before the keys of its longer paths.
  for (const auto& [key, backend] : RoutesOf(table)) {
    const std::string host = key.substr(0, key.find('/'));
    if (key.size() > host.size() + 1) {
      hosts.erase(host);
    } else if (IsSafeName(host) && !host.ends_with(".internal")) {
      hosts.emplace(host, backend);
    }
  }
  for (const DoorService& service : table.services) {
    const bool redirects = !secure && !service.tls.certificate.empty();
    if (!service.may_sleep && !redirects) continue;
    for (const HttpRoute& route : AllRoutes(service.http, service.more_routes))
      hosts.erase(Lower(route.host));
  }
  return hosts;
}

std::string WholeHostsPath(const DoorConfig& config, bool secure) {
  return config.dir + (secure ? "/https_hosts.map" : "/http_hosts.map");
}

}  // namespace hs
