// What of a door table is kept in maps, which change at run time, and what of it cannot be served.
#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "core/control/queue_room.h"
#include "core/model/route_rules.h"
#include "runtime/door/config.h"
#include "runtime/door/pages.h"
#include "runtime/door/rules.h"
#include "runtime/door/spellings.h"

namespace hs {
namespace {

// One word of a map's line, which fits into a run-time command with its escapes.
bool IsSafeKey(const std::string& key) {
  constexpr std::size_t kKeyMax = 4400;  // a host and a path
  return key.size() <= kKeyMax && !key.starts_with('#') &&
         std::ranges::all_of(key, [](unsigned char c) { return c > ' ' && c != 127; });
}

// HOST/PATH/, the host in small letters.
std::string KeyOf(const HttpRoute& route, bool has_rules) {
  std::string host = Lower(route.host.empty() ? "*" : route.host);
  std::string path = has_rules ? PathAsRead(route.path) : DecodeSigns(route.path);
  while (path.ends_with('/')) path.pop_back();
  if (!path.empty() && !path.starts_with('/')) path.insert(0, "/");
  return host + path + "/";
}

struct Owner {
  const DoorService* service = nullptr;
  std::string rule;  // RuleOf()
  bool closed = false;
};

// Closed to all, so that whoever serves there may have it.
bool IsClosedAt(const DoorService& service, const HttpRoute& route) {
  const auto rule = std::ranges::find(service.route_rules, route, &RouteRule::route);
  return rule != service.route_rules.end() && IsClosed(*rule);
}

std::map<std::string, Owner> OwnersOf(const DoorTable& table) {
  std::map<std::string, Owner> owners;
  const bool has_rules = HasRules(table);
  for (const DoorService* service : Usable(table)) {
    owners.emplace(InternalRoute(service->name), Owner{service, ""});
    for (const HttpRoute& route : AllRoutes(service->http, service->more_routes)) {
      const std::string key = KeyOf(route, has_rules);
      if (!IsSafeKey(key)) continue;
      const Owner owner{service, RuleOf(*service, route), IsClosedAt(*service, route)};
      const auto [same, fresh] = owners.emplace(key, owner);
      if (fresh) continue;
      // The closed one counts where one route is spelled in two ways.
      const bool gives_way =
          same->second.service == service ? same->second.rule.empty() : same->second.closed;
      if (gives_way) same->second = owner;
    }
  }
  return owners;
}

// All its replicas are on this box, and one of them is ready.
bool IsNear(const DoorService& service) {
  return std::ranges::none_of(service.servers, &DoorServer::tls) &&
         std::ranges::any_of(service.local,
                             [](const DoorServer& server) { return server.state == ServerState::kReady; });
}

}  // namespace

std::string InternalRoute(const std::string& service) { return service + ".internal/"; }

std::vector<const DoorService*> Usable(const DoorTable& table) {
  std::vector<const DoorService*> usable;
  for (const DoorService& service : table.services) {
    if (IsSafeName(service.name)) usable.push_back(&service);
  }
  return usable;
}

std::vector<DoorBind> DoorBinds(const DoorTable& table, const DoorConfig& config) {
  std::vector<DoorBind> binds;
  if (!config.door) return binds;
  binds.push_back({config.door, "the door", {ReasonCode::kDoorDown}});
  if (!config.sites_mark.empty()) binds.push_back({config.tls_door, "the door for HTTPS"});
  for (const DoorService* service : Usable(table)) {
    for (const PublishedPort& port : service->ports) {
      if (port.port != 0)
        binds.push_back({{config.door.ip, port.port},
                         "service " + service->name,
                         {ReasonCode::kDoorService, service->name}});
    }
  }
  return binds;
}

Routes RoutesOf(const DoorTable& table) {
  Routes routes;
  for (const auto& [key, owner] : OwnersOf(table)) {
    const std::string backend =
        (IsNear(*owner.service) && !HasPages(*owner.service) ? "in_" : "b_") + owner.service->name;
    routes.emplace(key, owner.rule.empty() ? backend : backend + "@" + owner.rule);
  }
  return routes;
}

std::string RenderRoutes(const Routes& routes) {
  std::string out;
  for (const auto& [key, service] : routes) out += key + " " + service + "\n";
  return out;
}

Routes RemovedOf(const DoorTable& table) {
  Routes removed;
  for (const NodeId& id : table.refused) removed.emplace(id.Hex(), "removed");
  return removed;
}

Routes BoxesOf(const DoorTable& table) {
  Routes boxes;
  for (const DoorService& service : table.services) {
    for (const auto* servers : {&service.local, &service.servers}) {
      for (const DoorServer& server : *servers) boxes.emplace(server.address.ip.ToString(), "box");
    }
  }
  return boxes;
}

Routes RoomsOf(const DoorTable& table) {
  Routes rooms;
  for (const DoorService* service : Usable(table))
    rooms.emplace(service->name, fmt::format("{}", kRoomAtFirst));
  return rooms;
}

std::vector<Condition> Problems(const DoorTable& table, const DoorConfig& config) {
  std::vector<Condition> problems;
  std::map<Endpoint, std::string> owners;
  for (const DoorService& service : table.services) {
    if (!IsSafeName(service.name))
      problems.push_back("a service has a name that is not valid in HAProxy's configuration");
  }
  for (const DoorBind& bind : DoorBinds(table, config)) {
    const auto [at, fresh] = owners.emplace(bind.endpoint, bind.owner);
    if (!fresh) {
      problems.push_back({fmt::format("{} asks for port {}, which {} already uses", bind.owner,
                                      bind.endpoint.port, at->second),
                          bind.reason});
    }
  }
  const auto routes = OwnersOf(table);
  const bool has_rules = HasRules(table);
  for (const DoorService* service : Usable(table)) {
    for (const HttpRoute& route : AllRoutes(service->http, service->more_routes)) {
      const auto owner = routes.find(KeyOf(route, has_rules));
      if (IsClosedAt(*service, route) || (owner != routes.end() && owner->second.service == service))
        continue;
      if (owner != routes.end() && owner->first == InternalRoute(owner->second.service->name)) {
        problems.push_back(
            {fmt::format("service {} asks for host '{}', which is the internal name of the service {}",
                         service->name, EscapeWord(route.host), owner->second.service->name),
             {ReasonCode::kDoorService, service->name}});
        continue;
      }
      problems.push_back({fmt::format("service {} asks for host '{}' path '{:.200}', but that route belongs "
                                      "to another service or contains invalid characters",
                                      service->name, EscapeWord(route.host), EscapeWord(route.path)),
                          {ReasonCode::kDoorService, service->name}});
    }
  }
  return problems;
}

}  // namespace hs
