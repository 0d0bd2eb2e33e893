#include "core/network/names.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "core/model/replica_text.h"
#include "core/model/sleep.h"
#include "core/network/peers.h"

namespace hs {
namespace {

// Empty: they do not reach each other. shop_db and tasks.db are Swarm's names.
std::vector<std::string> NamesOf(const DoorService& service, const DoorService& caller) {
  std::vector<std::string> names;
  bool common = service.name == caller.name;
  for (const NetworkUse& use : service.networks) {
    if (std::ranges::find(caller.networks, use.name, &NetworkUse::name) == caller.networks.end()) continue;
    common = true;
    names.insert(names.end(), use.aliases.begin(), use.aliases.end());
  }
  if (!common) return {};
  names.push_back(service.name);
  names.push_back(service.short_name);
  if (!service.identity.hostname.empty()) names.push_back(service.identity.hostname);
  names.push_back("tasks." + service.short_name);
  if (!service.stack.empty()) {
    names.push_back(service.short_name + "." + service.stack);
    names.push_back(service.stack + "_" + service.short_name);
    names.push_back("tasks." + service.stack + "_" + service.short_name);
  }
  for (std::string& name : names) name = Lower(name);
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

bool IsBytes(const PublishedPort& port) { return !port.http && !port.udp; }

}  // namespace

NameTable NamesFor(const DoorTable& table, const DoorService& caller) {
  NameTable own;
  NameTable others;
  for (const DoorService& service : table.services) {
    NameTable& names = service.stack == caller.stack ? own : others;
    for (const std::string& name : NamesOf(service, caller)) names[name].push_back(service.name);
  }
  own.merge(others);
  return own;
}

bool NamesReplicas(const DoorService& service, const std::string& name) {
  if (!service.any_port) return false;
  return service.dnsrr || name == Lower("tasks." + service.short_name) ||
         name == Lower("tasks." + service.stack + "_" + service.short_name);
}

std::vector<std::string> OwnNames(const ServiceSpec& spec) {
  std::vector<std::string> names{spec.name};
  if (!spec.short_name.empty()) names.push_back(spec.short_name);
  const auto asks_for_set = [&](const std::string& word) {
    return MentionsName(word, spec.set.name_in_file);
  };
  if (!spec.set.name.empty() && std::ranges::any_of(spec.health.command, asks_for_set))
    names.push_back(spec.set.name_in_file);
  for (const NetworkUse& use : spec.networks)
    names.insert(names.end(), use.aliases.begin(), use.aliases.end());
  for (std::string& name : names) name = Lower(name);
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  if (spec.replicas > 1 || spec.global || ScalesOut(spec)) {
    std::erase_if(names, [&](const std::string& name) {
      return std::ranges::none_of(spec.health.command,
                                  [&](const std::string& word) { return MentionsName(Lower(word), name); });
    });
  }
  return names;
}

DoorTable ForDoor(DoorTable table, std::uint16_t door_port) {
  table.reserved.clear();
  const HttpRoute all{"", "/"};
  bool claimed =
      std::ranges::any_of(table.services, [&](const DoorService& service) { return service.http == all; });
  for (DoorService& service : table.services) {
    if (!service.any_port) continue;
    service.replicas.clear();
    if (!std::ranges::all_of(service.networks, &NetworkUse::internal)) service.identity = {};
    if (!service.set.empty() && service.set != service.name) {  // requests reach a number through its set
      service.local.clear();
      service.servers.clear();
    }
    for (std::vector<DoorServer>* servers : {&service.local, &service.servers}) {
      std::erase_if(*servers, [](const DoorServer& server) {
        return IsStarting(server) && server.state == ServerState::kDown;
      });
      for (DoorServer& server : *servers) server.weight = std::max(server.weight, 1U);
    }
    const auto same = std::ranges::find_if(service.ports, [&](const PublishedPort& port) {
      return IsBytes(port) && port.port == door_port && port.address.empty();
    });
    // A route of its own is for a port of its own; it is a part of all requests unless it is for some paths only.
    // One with HTTPS stays a route of its own, so that its certificate can be had and plain HTTP leads to it; so does one
    // with rules.
    const bool whole = !service.http || (service.more_routes.empty() && service.http->path == "/" &&
                                         service.tls.certificate.empty() && service.route_rules.empty());
    if (same != service.ports.end() && whole && !std::exchange(claimed, true)) {
      for (DoorServer& server : service.local) {
        if (!service.http) server.address.port = same->target;
      }
      service.http = all;
    }
    std::erase_if(service.ports, [](const PublishedPort& port) { return port.udp || IsBytes(port); });
  }
  return table;
}

bool HasNames(const DoorTable& table) {
  return std::ranges::any_of(table.services,
                             [](const DoorService& service) { return !service.networks.empty(); });
}

}  // namespace hs
