#include "runtime/door/callers.h"

#include <fmt/format.h>

#include "core/door/door_reach.h"
#include "core/network/container_ports.h"

namespace hs {
namespace {

constexpr const char* kConfined = "confined";

// Address -> "self", "box", or the group of a container. Groups without a way out begin with kConfined.
std::string CallersPath(const DoorConfig& config) { return config.dir + "/callers.map"; }
// Has the key GROUP/SERVICE where that group reaches that service.
std::string ReachPath(const DoorConfig& config) { return config.dir + "/reach.map"; }

// Names under .internal are for the boxes' own processes, unless a route publishes one that is no service's name.
std::string RenderInternal(const DoorTable& table) {
  std::set<std::string> published;
  for (const DoorService* service : Usable(table)) {
    for (const HttpRoute& route : AllRoutes(service->http, service->more_routes)) {
      if (route.host.ends_with(".internal")) published.insert(route.host + "/");
    }
  }
  for (const DoorService& service : table.services) published.erase(InternalRoute(service.name));
  if (published.empty()) return "  acl internal var(txn.host) -m end .internal\n";
  std::string out;
  for (const std::string& host : published)
    out += fmt::format("  acl published var(txn.host),concat(/) -m str -- {}\n", EscapeWord(host));
  return out +
         "  http-request set-var(txn.unpublished) var(txn.host) unless published\n"
         "  acl internal var(txn.unpublished) -m end .internal\n";
}

}  // namespace

std::map<std::string, Routes> CallerMapsOf(const DoorTable& table, const DoorConfig& config) {
  Routes callers, reach;
  if (!config.confined_range.empty()) callers.emplace(config.confined_range, kConfined);
  for (const auto& [key, group] : CallerGroupsOf(table)) {
    const std::string name = (group.confined ? kConfined : "open") + key;
    for (const IpAddress& address : group.addresses) callers.emplace(address.ToString(), name);
    for (const std::string& service : group.services)
      if (IsSafeName(service)) reach.emplace(fmt::format("{}/{}", name, service), "1");
  }
  for (const DoorService& service : table.services) {
    for (const DoorServer& server : service.servers) {
      if (server.tls || server.address.ip == config.advertised)
        callers.emplace(server.address.ip.ToString(), server.tls ? "box" : "self");
    }
  }
  return {{CallersPath(config), callers}, {ReachPath(config), reach}};
}

// Other boxes mark their containers' connections only to the advertised door, so no other address trusts them.
std::string RenderInternalNames(const DoorTable& table, const DoorConfig& config, bool secure) {
  const IpAddress& advertised = config.door.ip.IsUnspecified() ? config.advertised : config.door.ip;
  const std::string other_box = secure ? ""
                                       : fmt::format(" or other_box {{ dst {} }} {{ src_port lt {} }}",
                                                     advertised.ToString(), kContainerPortsFirst);
  return RenderInternal(table) + fmt::format(R"raw(  acl this_box src,map_ip({0}) -m str self
  acl other_box src,map_ip({0}) -m str box
  acl by_name src,map_ip({0}),concat(/,txn.way),field(1,@),'regsub("/[a-z]+_","/")',map({1}) -m found
  http-request return status 404 content-type "text/plain" string "names under .internal are for processes on the boxes, and for this box's containers on a network of that service\n" unless !internal or this_box or by_name{2}
)raw",
                                             EscapeWord(CallersPath(config)), EscapeWord(ReachPath(config)),
                                             other_box);
}

std::string RenderConfinement(const DoorTable& table, const DoorConfig& config) {
  if (!HasConfinedContainers(table)) return {};
  return fmt::format(
      R"(  http-request return status 403 content-type "text/plain" string "a container on an internal network reaches only the services of its networks\n" if {{ src,map_ip({}) -m beg {} }} !by_name
)",
      EscapeWord(CallersPath(config)), kConfined);
}

}  // namespace hs
