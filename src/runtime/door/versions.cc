#include "runtime/door/versions.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/door/door_table.h"
#include "runtime/door/commands.h"
#include "runtime/door/shaping.h"

namespace hs {

std::string VersionsPath(const DoorConfig& config) { return config.dir + "/versions.map"; }

Routes VersionServersOf(const DoorTable& table) {
  Routes servers;
  for (const DoorService* service : Usable(table)) {
    if (service->versions.empty() || service->http_protocol != HttpProtocol::kHttp1) continue;
    const std::string both =
        fmt::format("v{:x}/v{:x}", service->versions.front().hash.value, service->versions.back().hash.value);
    servers.emplace("b_" + service->name, both);
    servers.emplace("in_" + service->name, both);
    for (const auto& [hash, box, replica] : service->versions) {
      servers.emplace(fmt::format("b_{}/v{:x}", service->name, hash.value), box.empty() ? kOwnServer : box);
      if (!replica.empty()) servers.emplace(fmt::format("in_{}/v{:x}", service->name, hash.value), replica);
    }
  }
  return servers;
}

std::string DrainingVersionServer(const DoorTable& table, ReplicaId replica) {
  for (const DoorService& service : table.services) {
    for (const DoorVersion& version : service.versions) {
      const auto server = std::ranges::find(service.local, version.replica, &DoorServer::name);
      if (server != service.local.end() && server->state == ServerState::kDrain &&
          ReplicaOf(server->name) == replica)
        return fmt::format("in_{}/{}", service.name, server->name);
    }
  }
  return {};
}

// The older version may have stopped meanwhile, so its refusal is no last word.
std::string RenderVersionSections(const DoorTable& table, const DoorConfig& config) {
  const ForwardTimeouts timeouts = ForwardTimeoutsOf(Usable(table));
  std::string binds;
  for (const char* name : {"any", "other", "older", "newer"})
    binds += fmt::format("  {} name {}\n", InnerBind(config, name), name);
  return fmt::format(R"(backend versions
{6}{7}  balance first
  retries 1
  retry-on 404
  http-request set-header X-Homeostat-Service %[var(txn.way),field(2,_,0)],%[var(txn.rank,0)]
  server any {0}
  server other {1}

backend each_version
{6}  balance first
  retries 1
  retry-on 404 425 503
  http-response track-sc0 var(txn.file) table missing_files if {{ status 404 }}
  server older {2}
  server newer {3}

backend missing_files
  stick-table type binary len 8 size 10k expire 1m

frontend versioned
{4}  http-request set-var(txn.service) req.hdr(x-homeostat-service,1)
  http-request set-var(txn.rank) req.hdr(x-homeostat-service,2)
  http-request set-var(txn.both) str(b_),concat(,txn.service),map({5})
  http-request set-var(txn.file) base,concat(/,txn.service),xxh64
  http-request set-var(txn.version) str(none) if {{ so_name any }} {{ var(txn.file),in_table(missing_files) }}
  http-request set-var(txn.version) var(txn.both),field(1,/) if {{ so_name older }}
  http-request set-var(txn.version) var(txn.both),field(2,/) if {{ so_name newer }}
  http-request set-var-fmt(txn.rank) %[var(txn.rank)],%[var(txn.version)] if {{ var(txn.version) -m found }}
  use_backend each_version if {{ so_name other }}
  use_backend b_%[var(txn.service)]

)",
                     InnerSocket(config, "any"), InnerSocket(config, "other"), InnerSocket(config, "older"),
                     InnerSocket(config, "newer"), binds, EscapeWord(VersionsPath(config)), timeouts.longest,
                     timeouts.by_rule);
}

// A static file is any path with an extension, except those of scripts that run on the server.
std::string RenderVersionChoice(const DoorConfig& config) {
  return fmt::format(
      "  use_backend versions if {{ var(txn.way),map({}) -m found }} METH_GET {{ path -m reg "
      "[.][A-Za-z0-9]+$ "
      "}} !{{ path_end -i .php .aspx .jsp .cgi }} !{{ req.hdr(upgrade) -m found }} {{ nbsrv(agent) gt 0 }}\n",
      EscapeWord(VersionsPath(config)));
}

std::string RenderVersionServer(std::string_view prefix, const DoorService& service,
                                const DoorConfig& config) {
  if (!TakesVisitors(service)) return "";
  return fmt::format(
      "  use-server %[str({}{}),concat(/,txn.version),map({})] if {{ var(txn.version) -m found }}\n", prefix,
      service.name, EscapeWord(VersionsPath(config)));
}

}  // namespace hs
