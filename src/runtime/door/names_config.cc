#include "runtime/door/names_config.h"

#include <fmt/format.h>

#include <algorithm>
#include <bit>

#include "core/door/near_replicas.h"
#include "runtime/door/connection_log.h"
#include "runtime/door/overflow.h"
#include "runtime/door/waiting.h"

namespace hs {
namespace {

constexpr std::uint32_t kLinesAtFirst = 32;
constexpr std::string_view kOutLine = "\nbackend c_";

// A label of a server name: what is left of its first dot. No service's name has a colon.
std::string LabelOf(std::string service) {
  std::ranges::replace(service, '.', ':');
  return service;
}

bool IsReady(const DoorServer& server) { return server.state == ServerState::kReady; }

ServerRun RunOf(const DoorServer& server, std::uint16_t port) {
  return {
      {server.address.ip, port}, server.tls, std::clamp<std::uint32_t>(server.weight, 1, 256), server.state};
}

void PutLocal(std::map<std::string, ServerRun>& servers, const NamedService& service,
              const DoorServer& server) {
  if (service.any_port || server.address.port != 0)
    servers.emplace(server.name, RunOf(server, service.any_port ? 0 : server.address.port));
}

// None: no address of this kind.
Endpoint PlaceOf(const PublishedPort& port, const NamesConfig& config) {
  if (!config.publishes && !port.on_host) return {};
  if (port.address.empty()) return {config.haproxy.door.ip, port.port};
  const Result<IpAddress> ip = IpAddress::Parse(port.address);
  return ip ? Endpoint{*ip, port.port} : Endpoint{};
}

bool IsOpenHere(const NamedService& service, const PublishedPort& port, const NamesConfig& config) {
  const bool is_the_doors = port.port == config.haproxy.door.port && port.address.empty();
  return port.port != 0 && !is_the_doors && (!port.on_host || !service.local.empty());
}

bool MayOverflow(const NamesTable& table, const NamedService& service, const PublishedPort& port) {
  const auto http = table.http_ports.find(service.name);
  return http != table.http_ports.end() && http->second == port.target && IsSafeName(service.name) &&
         !service.may_sleep && !port.on_host && !port.header;
}

// The lines of the services with such a port.
std::set<std::uint32_t> LinesThatOverflow(const NamesTable& table) {
  std::set<std::uint32_t> lines;
  for (const NamedService& service : table.services) {
    for (const PublishedPort& port : service.ports) {
      if (MayOverflow(table, service, port)) lines.insert(service.line);
    }
  }
  return lines;
}

void RenderPorts(std::string& out, const NamesTable& table, const NamedService& service,
                 const NamesConfig& config, std::set<Endpoint>& bound) {
  for (const PublishedPort& port : service.ports) {
    const Endpoint place = PlaceOf(port, config);
    if (!IsOpenHere(service, port, config) || !place || !bound.insert(place).second) continue;
    // ParsePublished reads the service from this name.
    out += fmt::format("frontend p_{}_{}:{}\n", service.line, bound.size(),
                       IsSafeName(service.name) ? service.name : "");
    out += BindLines(place, bound);
    std::string ways = service.may_sleep ? RenderTcpWait(table, fmt::format("str(c_{})", service.line)) : "";
    if (MayOverflow(table, service, port)) {
      out += RenderOverflowChoice(service.name);
      ways = RenderOverflowWay();
    }
    const std::string last =
        fmt::format("  tcp-request content set-dst-port int({})\n{}  default_backend {}_{}\n", port.target,
                    ways, port.on_host ? "s" : "c", service.line);
    // A PROXY header names a port only if both ends have an address.
    const std::string source = service.may_sleep ? "  tcp-request content set-src str(127.0.0.1)\n" : "";
    // A connection over a socket of the file system has no port until it has an address.
    out += port.header ? RenderHeader(config.haproxy, std::to_string(port.port),
                                      "  tcp-request content set-dst str(127.0.0.1)\n" + source + last)
                       : last + '\n';
  }
}

void RenderInnerPorts(std::string& out, const NamedService& service) {
  if (service.address.IsUnspecified()) return;
  for (const InnerPort& port : service.inner_ports)
    out += fmt::format("  tcp-request content set-dst-port int({}) if {{ dst {} }} {{ dst_port {} }}\n",
                       port.target, service.address.ToString(), port.port);
}

// The first group with room gives the server, by chance among its replicas. The table `near` counts the open connections
// that each group got so. `contstats` counts the bytes of an open connection every 5 s.
std::string RenderCallers(const NamesTable& table, const NamesConfig& config) {
  std::string out = fmt::format(R"(  option contstats
  tcp-request content set-var(txn.line) dst,map_ip({},0)
  tcp-request content track-sc0 src,concat(/,txn.line) table {}
)",
                                EscapeWord(LinesPath(config)), kCallsTable);
  for (const char* group : {"box", "zone"}) {
    out += fmt::format(
        R"(  tcp-request content set-var(txn.group) str({0}),concat(/,txn.line) if !{{ var(txn.pick) -m found }}
  tcp-request content set-var(txn.count) var(txn.group),map({1},0),add(0)
  tcp-request content set-var(txn.pick) rand(65536),mod(txn.count) if {{ var(txn.count) -m int gt 0 }} {{ var(txn.group),table_conn_cur(near),div({2}),sub(txn.count) -m int lt 0 }}
)",
        group, EscapeWord(NearPath(config)), kNearConnections);
  }
  return out +
         fmt::format(
             R"(  tcp-request content set-var(txn.near) var(txn.group),concat(/,txn.pick),map({}) if {{ var(txn.pick) -m found }}
  tcp-request content track-sc1 var(txn.group) table near if {{ var(txn.near) -m found }}
{}  use_backend c_%[var(txn.line)]

backend {}
  stick-table type string len 64 size 64k expire 1m store conn_cnt,conn_cur,bytes_in_cnt,bytes_out_cnt
backend near
  stick-table type string len 16 size 64k expire 1m store conn_cur

)",
             EscapeWord(NearPath(config)), RenderTcpWait(table, "str(c_),concat(,txn.line)"), kCallsTable);
}

void RenderBoth(std::string& out, std::uint32_t line, bool overflows, const Backends& backends,
                const NamesConfig& config) {
  for (const char* prefix : {"c_", "s_"}) {
    const std::string name = fmt::format("{}{}", prefix, line);
    out += fmt::format("backend {}\n  balance leastconn\n", name);
    out += kConnectionRules;
    if (name.starts_with("c_") && overflows) out += RenderFirstAnswers();
    if (name.starts_with("c_")) out += "  use-server %[var(txn.near)] if { var(txn.near) -m found }\n";
    const auto found = backends.find(name);
    if (found == backends.end()) continue;
    for (const auto& [server, run] : found->second) {
      if (run.state == ServerState::kReady)
        out += fmt::format("  server {} {}\n", server, NamedServerWords(server, run, config));
    }
  }
}

}  // namespace

std::string LinesPath(const NamesConfig& config) { return config.haproxy.dir + "/lines.map"; }
std::string ServicesPath(const NamesConfig& config) { return config.haproxy.dir + "/services.map"; }

std::string NearPath(const NamesConfig& config) { return config.haproxy.dir + "/near.map"; }

// That of another box says which service is meant there: a line that changes hands gets another server.
std::string CalledServerName(const NamedService& service, const DoorServer& server) {
  return server.tls ? LabelOf(service.name) + "." + server.name : server.name;
}

Routes NearOf(const NamesTable& table) {
  Routes near;
  for (const NamedService& service : table.services) {
    if (!IsSafeName(service.name) || table.busy.contains(service.name)) continue;
    const auto put = [&](const char* name, const std::vector<const DoorServer*>& group) {
      if (!group.empty())
        near.emplace(fmt::format("{}/{}", name, service.line), std::to_string(group.size()));
      for (std::size_t i = 0; i < group.size(); ++i)
        near.emplace(fmt::format("{}/{}/{}", name, service.line, i), CalledServerName(service, *group[i]));
    };
    const NearReplicas groups = NearAmong(service.servers);
    put("box", groups.box);
    put("zone", groups.zone);
  }
  return near;
}

bool IsServed(const NamedService& service) {
  return service.holds || std::ranges::any_of(service.servers, IsReady);
}

Routes LinesOf(const NamesTable& table) {
  Routes lines;
  for (const NamedService& service : table.services)
    if (!service.address.IsUnspecified())
      lines.emplace(service.address.ToString(), std::to_string(service.line));
  return lines;
}

Routes ServicesOf(const NamesTable& table) {
  Routes services;
  for (const NamedService& service : table.services)
    if (IsSafeName(service.name)) services.emplace(LabelOf(service.name), std::to_string(service.line));
  return services;
}

Routes RefusedOf(const NamesTable& table) {
  Routes refused;
  for (const NodeId& id : table.refused) refused.emplace(id.Hex(), "removed");
  return refused;
}

Backends NamedBackendsOf(const NamesTable& table) {
  Backends backends;
  for (const NamedService& service : table.services) {
    if (!IsSafeName(service.name)) continue;
    auto& callers = backends[fmt::format("c_{}", service.line)];
    auto& inbound = backends[fmt::format("s_{}", service.line)];
    for (const DoorServer& server : service.servers) {
      if (!server.tls) {
        PutLocal(callers, service, server);
      } else if (server.names_port != 0) {
        callers.emplace(CalledServerName(service, server), RunOf(server, server.names_port));
      }
    }
    // Other boxes may not have heard yet that what runs here is on its way out: it serves them until it goes.
    const bool nobody_else = std::ranges::none_of(service.local, IsReady);
    for (DoorServer server : service.local) {
      if (nobody_else && server.state == ServerState::kDrain) server.state = ServerState::kReady;
      PutLocal(inbound, service, server);
    }
  }
  return backends;
}

std::string NamedServerWords(const std::string& name, const ServerRun& server, const NamesConfig& config) {
  // Without a port: the one that the caller asked for.
  const std::string where =
      server.address.port == 0 ? server.address.ip.ToString() : server.address.ToString();
  std::string words = fmt::format("{} weight {}", where, server.weight);
  if (server.tls)
    words += fmt::format(" ssl crt {} ca-file {} verify required sni dst_port,concat(-{})",
                         EscapeWord(config.haproxy.certificate_pem), EscapeWord(config.haproxy.ca_pem), name);
  return words;
}

std::vector<DoorBind> NamedBinds(const NamesTable& table, const NamesConfig& config) {
  std::vector<DoorBind> binds;
  for (const NamedService& service : table.services) {
    for (const PublishedPort& port : service.ports) {
      const Endpoint place = PlaceOf(port, config);
      if (place && IsOpenHere(service, port, config)) binds.push_back({place, "service " + service.name});
    }
  }
  std::ranges::sort(binds);
  return binds;
}

std::uint32_t LinesIn(const std::string& rendered) {
  std::uint32_t lines = 0;
  for (std::size_t at = 0; (at = rendered.find(kOutLine, at)) != std::string::npos; ++at) ++lines;
  return lines;
}

std::string RenderNames(const NamesTable& table, const NamesConfig& config, std::uint32_t lines_min,
                        const std::set<Endpoint>& taken) {
  const DoorConfig& haproxy = config.haproxy;
  const std::string called =
      fmt::format("ssl_fc_sni,field(2,-,0),field(1,.),map({},0)", EscapeWord(ServicesPath(config)));
  std::string out = fmt::format(
      R"(global
{}  nbthread {}
  maxconn {}
  ssl-default-bind-options ssl-min-ver TLSv1.3
  ssl-default-server-options ssl-min-ver TLSv1.3

defaults
  mode tcp
  timeout connect {}ms
  retries 3
  option redispatch 1
  option clitcpka
  option srvtcpka
  clitcpka-idle 60s
  clitcpka-intvl 10s
  clitcpka-cnt 6
  srvtcpka-idle 60s
  srvtcpka-intvl 10s
  srvtcpka-cnt 6
{}
frontend inbound
  bind {}@{} ssl crt {} ca-file {} verify required
  tcp-request content reject if {{ ssl_c_s_dn(CN),map({}) -m found }}
  tcp-request content set-dst-port ssl_fc_sni,field(1,-)
{}  use_backend s_%[{}]

)",
      RenderWorker(haproxy) + RenderCurves().append(kConnectionRulesGlobal) + kUnusedHttpClient,
      haproxy.threads, haproxy.connections_max, ToMs(haproxy.connect_timeout), RenderConnectionLog(haproxy),
      haproxy.inbound_ip.IsV4() ? "ipv4" : "ipv6",
      Endpoint{haproxy.inbound_ip, config.inbound_port}.ToString(), EscapeWord(haproxy.certificate_pem),
      EscapeWord(haproxy.ca_pem), EscapeWord(RemovedPath(haproxy)),
      RenderTcpWait(table, called + ",regsub(^,s_)"), called);
  if (!table.gateway.IsUnspecified()) {
    out += fmt::format("frontend callers\n  bind ipv4@{}\n",
                       Endpoint{table.gateway, config.outbound_port}.ToString());
    for (const NamedService& service : table.services) RenderInnerPorts(out, service);
    out += RenderCallers(table, config);
  }
  std::set<Endpoint> bound = taken;
  for (const NamedService& service : table.services) RenderPorts(out, table, service, config, bound);
  out += RenderWaiting(table, haproxy);
  std::uint32_t lines = std::max(kLinesAtFirst, lines_min);
  for (const NamedService& service : table.services) lines = std::max(lines, std::bit_ceil(service.line + 1));
  const Backends backends = NamedBackendsOf(table);
  const std::set<std::uint32_t> overflowing = LinesThatOverflow(table);
  if (!overflowing.empty()) out += RenderOverflowSections(haproxy);
  for (std::uint32_t line = 1; line <= lines; ++line)
    RenderBoth(out, line, overflowing.contains(line), backends, config);
  return out;
}

}  // namespace hs
