#include "runtime/door/waiting.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/door/closed_gates.h"
#include "core/model/sleep.h"
#include "runtime/door/answers.h"
#include "runtime/door/request_log.h"

namespace hs {
namespace {

// With this prefix its servers are left alone at run time.
std::string WaitingBackend(std::string_view protocol) {
  return fmt::format("{}wait_{}", kHeaderBackend, protocol);
}

// HAProxy pauses for a second before a retry unless the backend has two servers left.
std::string RenderGateBackend(const DoorConfig& config, std::string_view protocol, const std::string& socket,
                              std::string_view words) {
  return fmt::format(R"(backend {0}
  balance roundrobin
  timeout connect {1}ms
  use-server gate if TRUE
  server gate unix@{2} weight 0 ssl verify none no-ssl-reuse sni var(txn.held)
  server on1 unix@{3} {4}
  server on2 unix@{3} {4}
)",
                     WaitingBackend(protocol), ToMs(2 * kWakePatience),
                     EscapeWord(SeenByWorker(config, GateSocketPath(config))),
                     EscapeWord(SeenByWorker(config, socket)), words);
}

// The PROXY header carries the backend as its unique id, and the port that the caller asked for.
std::string RenderTcpWaiting(const DoorConfig& config) {
  const std::string socket = config.dir + "/wokent.sock";
  return RenderGateBackend(config, "tcp", socket, "send-proxy-v2 proxy-v2-options unique-id") +
         fmt::format(
             "  mode tcp\n\nfrontend woken_tcp\n  mode tcp\n  bind unix@{}{} accept-proxy\n  use_backend "
             "%[fc_pp_unique_id]\n\n",
             EscapeWord(socket), WorkersOnly(config));
}

// txn.held is set only for what waits.
std::string RenderDoorWait(std::string_view rule, const DoorConfig& config, std::string_view backend,
                           std::string_view forwarders) {
  const std::string unless_forwarded =
      forwarders.empty()
          ? ""
          : fmt::format(" {{ nbsrv(agent) gt 0 }} or unserved sleeper !{{ str({}),nbsrv gt 0 }}", forwarders);
  return fmt::format(R"(  acl unserved {1},nbsrv eq 0
  acl sleeper {1},map({2}) -m found
  {0} set-var(txn.held) {1} if unserved sleeper{3}
  use_backend %[var(txn.held),map({2})] if {{ var(txn.held) -m found }}
)",
                     rule, backend, EscapeWord(WaitsPath(config)), unless_forwarded);
}

bool HasSleepers(const NamesTable& table) {
  return std::ranges::any_of(table.services, &NamedService::may_sleep);
}

}  // namespace

std::string GateSocketPath(const DoorConfig& config) { return config.dir + "/gate.sock"; }
std::string WaitsPath(const DoorConfig& config) { return config.dir + "/waits.map"; }

bool HasSleepers(const DoorTable& table) {
  return std::ranges::any_of(table.services, &DoorService::may_sleep);
}

Routes WaitsOf(const DoorTable& table) {
  Routes waits;
  for (const DoorService* service : Usable(table)) {
    if (!service->may_sleep) continue;
    const std::string& name = service->name;
    waits["b_" + name] = waits["in_" + name] =
        WaitingBackend(service->http_protocol == HttpProtocol::kH2c ? "h2" : "h1");
    if (!service->ports.empty()) waits["t_" + name] = waits["int_" + name] = WaitingBackend("tcp");
  }
  return waits;
}

GateTable GateTableOf(const DoorTable& table) {
  GateTable gates;
  for (const DoorService& service : table.services) {
    AddClosedGates(gates, service, "b_" + service.name, "in_" + service.name);
    if (!service.ports.empty()) AddClosedGates(gates, service, "t_" + service.name, "int_" + service.name);
  }
  return gates;
}

GateTable GateTableOf(const NamesTable& table) {
  GateTable gates;
  for (const NamedService& service : table.services)
    AddClosedGates(gates, service, fmt::format("c_{}", service.line), fmt::format("s_{}", service.line));
  return gates;
}

// The service's own backends limit how long an answer may take.
std::string RenderWaiting(const DoorTable& table, const DoorConfig& config) {
  if (!HasSleepers(table)) return {};
  const std::string socket = config.dir + "/woken.sock";
  std::string out = RenderTcpWaiting(config);
  for (const std::string protocol : {"h1", "h2"}) {
    out += RenderGateBackend(config, protocol, socket, "proto " + protocol) + R"(  timeout server 24d
  http-reuse never
  option http-server-close
  http-request set-header X-Homeostat-Held %[var(txn.held)]

)";
  }
  return out + fmt::format(R"(frontend woken
  bind unix@{}{}
{}  http-request set-var(txn.held) req.hdr(x-homeostat-held)
  http-request del-header X-Homeostat-Held
  use_backend %[var(txn.held)]

)",
                           EscapeWord(socket), WorkersOnly(config),
                           RenderReplicaHeader(table).append(kBeginRule));
}

std::string RenderWaiting(const NamesTable& table, const DoorConfig& config) {
  return HasSleepers(table) ? RenderTcpWaiting(config) : "";
}

std::string RenderHttpWait(const DoorTable& table, const DoorConfig& config, std::string_view backend,
                           std::string_view forwarders) {
  return HasSleepers(table) ? RenderDoorWait("http-request", config, backend, forwarders) : "";
}

std::string RenderTcpWait(const DoorTable& table, const DoorConfig& config, std::string_view backend,
                          std::string_view forwarders) {
  if (!HasSleepers(table)) return {};
  // A frontend with forwarders has its unique id from RenderTcpForwardChoice.
  return (forwarders.empty() ? "  unique-id-format %[var(txn.held)]\n" : "") +
         RenderDoorWait("tcp-request content", config, backend, forwarders);
}

std::string RenderTcpWait(const NamesTable& table, std::string_view backend) {
  if (!HasSleepers(table)) return {};
  return fmt::format(R"(  unique-id-format %[var(txn.held)]
  tcp-request content set-var(txn.held) {}
  use_backend {} if {{ var(txn.held),nbsrv eq 0 }}
)",
                     backend, WaitingBackend("tcp"));
}

}  // namespace hs
