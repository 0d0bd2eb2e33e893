#include "runtime/door/config.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "core/control/queue_room.h"
#include "runtime/door/access_log.h"
#include "runtime/door/admission.h"
#include "runtime/door/answers.h"
#include "runtime/door/callers.h"
#include "runtime/door/clients.h"
#include "runtime/door/commands.h"
#include "runtime/door/connection_log.h"
#include "runtime/door/forwarding.h"
#include "runtime/door/header_limit.h"
#include "runtime/door/overflow.h"
#include "runtime/door/pages.h"
#include "runtime/door/ramps.h"
#include "runtime/door/ranks.h"
#include "runtime/door/rendered.h"
#include "runtime/door/replica_options.h"
#include "runtime/door/request_log.h"
#include "runtime/door/rules.h"
#include "runtime/door/shaping.h"
#include "runtime/door/shedding.h"
#include "runtime/door/sites.h"
#include "runtime/door/stats.h"
#include "runtime/door/sticky.h"
#include "runtime/door/versions.h"
#include "runtime/door/waiting.h"
#include "runtime/door/whole_hosts.h"

namespace hs {

namespace {

// New connections that wait to be taken. A door that is short of CPU takes some hundreds a second, in turn: behind more than
// these, each client has given up before it is served, and nobody is, for as long as the load lasts.
constexpr int kWaiting = 1024;
constexpr int kWaitingInbound = 256;  // doors wait for DoorConfig::connect_timeout
// Connections of plain TCP may be silent for weeks: whether the other end still lives is asked by the kernel.
constexpr std::string_view kClientAlive =
    "  option clitcpka\n  clitcpka-idle 60s\n  clitcpka-intvl 10s\n  clitcpka-cnt 6\n";
constexpr std::string_view kServerAlive =
    "  option srvtcpka\n  srvtcpka-idle 60s\n  srvtcpka-intvl 10s\n  srvtcpka-cnt 6\n";

bool HasTcp(const DoorService& service) {
  return std::ranges::any_of(service.ports, [](const PublishedPort& port) { return !port.http; });
}

std::string Milliseconds(std::int64_t ms) { return fmt::format("{}ms", ms); }

std::string RenderDefaults(const DoorConfig& config) {
  return fmt::format(R"(  mode http
  backlog {}
  timeout connect {}
  timeout client 5m
  timeout server 5m
  timeout queue {}
  timeout tunnel 24h
  timeout http-request 30s
  timeout http-keep-alive 60s
  option redispatch 1
  option http-ignore-probes
  retries 3
  http-error status 503 content-type "text/plain" string "no replica can answer now: try again\n" hdr Retry-After 1
{}
)",
                     kWaiting, Milliseconds(ToMs(config.connect_timeout)), Milliseconds(ToMs(kQueueDeadline)),
                     RenderUnreadRequest(config) + RenderSmallRetries());
}

// By default HAProxy keeps no idle connection once a quarter of its descriptors are in use. Behind 2,000 web sockets,
// each request to another box would then cost a handshake.
void RenderGlobal(std::string& out, const DoorTable& table, const DoorConfig& config) {
  out += fmt::format(R"(global
{}{}{}  nbthread {}
  maxconn {}
  ssl-default-bind-options ssl-min-ver TLSv1.3
  ssl-default-server-options ssl-min-ver TLSv1.3
  tune.ssl.cachesize 1000
  tune.pattern.cache-size 0
  tune.pool-low-fd-ratio 80
  tune.pool-high-fd-ratio 90
  crt-base {}
{}{}{}
defaults
{})",
                     RenderWorker(config), RenderCurves(), RenderHeaderRoom(config), config.threads,
                     config.connections_max, EscapeWord(config.dir + "/sites"),
                     RenderSheddingGlobal() + RenderCompressionGlobal(table),
                     std::ranges::any_of(table.services, HasTcp) ? kConnectionRulesGlobal : "",
                     RenderRulesGlobal(table, config), RenderDefaults(config));
}

// Of a frontend of HTTP: whether a request comes from a process of the cluster's own boxes. Of this one it
// comes from the address that it goes to, whichever of the box's that is: txn.to. The line that sets it never matches.
void RenderInside(std::string& out, const DoorConfig& config) {
  out += fmt::format(R"(  acl this_box src 127.0.0.0/8 ::1
  acl this_box dst,concat(),set-var(txn.to) -m len 0
  acl this_box src,strcmp(txn.to) eq 0
  acl inside src,map_ip({}) -m found
)",
                     EscapeWord(BoxesPath(config)));
}

// RFC 9218: 0 is most urgent, 3 usual, 7 least. From outside a request may only step back: else the first
// client to ask for it would be served before all others. What an app passes on was cut at the door before.
void RenderUrgencyAtDoor(std::string& out) {
  out +=
      R"(  acl urgent req.hdr(priority) -m found
  http-request set-header Priority '%[req.fhdr(priority),regsub("u=[0-2]","u=3",g)]' if urgent { req.fhdr(priority) -m reg u=[0-2] } !inside !this_box
)";
}

// Counts nothing while txn.way is not set.
std::string RenderCounting(const DoorTable& table, const DoorConfig& config) {
  return fmt::format(R"(  http-request track-sc0 var(txn.way) table {}
  http-request set-var(txn.rate) sc0_http_req_rate
{}{}{})",
                     kBudgetTable, kBeginRule, RenderRequestSampling(table), RenderRanking(config));
}

// Of a frontend of HTTP, its last lines: requests are counted and go to the backend in txn.way (RoutesOf). The agent gets a
// line of some of them, see request_log.h. Clients read 503 where a floor below refused (refusals-are-425.md).
void RenderWay(std::string& out, const DoorTable& table, const DoorConfig& config) {
  out += fmt::format(
      R"({0}{1}  acl refused status 425 503
  acl refused_by_us res.hdr(X-Homeostat-Refused) -m found
  http-after-response allow unless refused refused_by_us
  http-after-response set-var(txn.refused) int(1)
  http-after-response set-status 503 reason "Service Unavailable"
  http-after-response del-header X-Homeostat-Refused
{2}  use_backend %[var(txn.way)]

)",
      RenderCounting(table, config).append(kBeginVisitRule), RenderRequestLog(table, config),
      RenderHttpWait(table, config, "var(txn.way)", "forward_http") + RenderVersionChoice(config) +
          RenderForwardChoice(table));
}

// `secure`: the one that speaks HTTPS.
void RenderDoor(std::string& out, const DoorTable& table, const DoorConfig& config, bool secure,
                std::set<Endpoint>& bound) {
  const std::string routes = EscapeWord(RoutesPath(config));
  if (secure) {
    const std::string words =
        fmt::format(" ssl crt-list {} ssl-min-ver TLSv1.2 alpn h2,http/1.1", EscapeWord(SitesPath(config)));
    out += fmt::format("# certificates {}\nfrontend secure_door\n{}", config.sites_mark,
                       BindLines(config.tls_door, bound, words));
  } else {
    out += "frontend door\n" + BindLines(config.door, bound);
  }
  out += RenderConnectionShedding() + (secure ? RenderHandshakeWindow(config) : "");
  out += RenderProxyProtocol(config);
  RenderInside(out, config);
  out += RenderClientAddress(config) + RenderDoorHealth(table, config) + RenderRequestShedding() +
         RenderRequestLimit(config) + RenderClient(config, secure ? "https" : "http");
  RenderUrgencyAtDoor(out);
  out +=
      "  http-request set-var(txn.host) req.fhdr(host),host_only,lower\n  acl settled var(txn.way) -m "
      "found\n";
  if (AllowsWholeHosts(table))
    out += fmt::format(
        "  http-request set-var(txn.way) var(txn.host),map({})\n{}  http-request allow if settled\n",
        EscapeWord(WholeHostsPath(config, secure)), RenderCounting(table, config));
  // What services call each other by is in the same map as what they are published under: a host with a slash
  // could name both at once.
  out += fmt::format(
      R"(  http-request return status 400 content-type "text/plain" string "a host has no slash\n" if {{ req.hdr(host) -m sub / }}
{})",
      RenderPath(table));
  out += RenderSites(table, config, secure);
  out += fmt::format(R"(  http-request set-var(txn.way) var(txn.host),concat(,txn.path,/),map_beg({})
{}  http-request set-var(txn.way) str(*),concat(,txn.path,/),map_beg({}) unless settled or internal
  http-request set-log-level silent unless settled
  http-request return status 404 content-type "text/plain" string "no service is reached by this host and path\n" unless settled
)",
                     routes, RenderInternalNames(table, config, secure), routes);
  out += RenderConfinement(table, config);
  out += WithSampledRefusals(RenderRules(table, config)) + RenderMaintenance(table, config, " !internal");
  RenderWay(out, table, config);
}

// Connections of plain TCP at one time, all services together: half, so that however many come, and however
// long they stay, HTTP has the other half.
std::uint32_t TcpShare(const DoorConfig& config) { return std::max(1U, config.connections_max / 2); }

std::uint32_t TcpShareOfPort(const DoorConfig& config, const std::vector<const DoorService*>& services) {
  std::uint32_t ports = 0;
  for (const DoorService* service : services)
    ports += static_cast<std::uint32_t>(
        std::ranges::count_if(service->ports, [](const PublishedPort& port) { return !port.http; }));
  return std::max(1U, TcpShare(config) / std::max(1U, ports));
}

void RenderPort(std::string& out, const DoorTable& table, const DoorService& service,
                const PublishedPort& port, const Endpoint& endpoint, const DoorConfig& config,
                std::uint32_t tcp_share, std::set<Endpoint>& bound) {
  out += fmt::format("frontend p_{}\n{}", port.port, BindLines(endpoint, bound));
  out += RenderConnectionShedding() + RenderProxyProtocol(config);
  if (port.http) {
    out += RenderClientAddress(config) + RenderRequestShedding() + RenderRequestLimit(config) +
           RenderClient(config, "http");
    RenderInside(out, config);
    RenderUrgencyAtDoor(out);
    out += RenderForged(service, "") + RenderForgedPort(table);
    out += "  http-request set-var(txn.host) req.fhdr(host)\n";
    out += fmt::format("  http-request set-var(txn.way) str({}),map({})\n", InternalRoute(service.name),
                       EscapeWord(RoutesPath(config)));
    out += RenderMaintenance(table, config, "");
    RenderWay(out, table, config);
  } else {
    // What comes above its share waits outside, at most as long as its client does.
    out += fmt::format("  mode tcp\n  maxconn {}\n{}", tcp_share, kClientAlive);
    std::string first;
    if (service.may_sleep) {
      first = RenderTcpWait(table, config, "str(t_" + service.name + ")", "forward_tcp");
    } else if (!port.header && service.http_protocol == HttpProtocol::kHttp1) {
      first = RenderOverflowChoice(service.name) + RenderOverflowWay();
    }
    const std::string backend = first + RenderConnectionLog(config) + RenderTcpForwardChoice(service) +
                                fmt::format("  default_backend t_{}\n", service.name);
    out += port.header ? RenderHeader(config, std::to_string(port.port), backend) : backend + '\n';
  }
}

// The headers of these requests stay as their clients sent them, as at the port itself.
void RenderOverflow(std::string& out, const DoorTable& table, const DoorConfig& config) {
  if (std::ranges::any_of(table.services, HasTcp)) out += RenderOverflowSections(config);
  const std::string entrance = RenderOverflowEntrance(table, config);
  if (entrance.empty()) return;
  out += entrance + RenderForgedPort(table);
  RenderInside(out, config);
  RenderUrgencyAtDoor(out);
  RenderWay(out, table, config);
}

// The list of services that the inbound listener lets a door ask for.
std::string AlpnList(const std::vector<const DoorService*>& services, bool tcp) {
  std::string list;
  for (const DoorService* service : services) {
    if (tcp && !HasTcp(*service)) continue;
    if (!list.empty()) list += ',';
    list += service->name;
  }
  return list;
}

void RenderInbound(std::string& out, const DoorTable& table, const std::vector<const DoorService*>& services,
                   const DoorConfig& config, std::uint16_t port, bool tcp) {
  const std::string alpn = AlpnList(services, tcp);
  if (alpn.empty() || port == 0) return;
  // Without a protocol HAProxy tells HTTP/2 by its first bytes.
  const bool http1 = !tcp && !HasH2c(services);
  out +=
      fmt::format("frontend {}\n  bind {} ssl crt {} ca-file {} verify required alpn {}{}{}\n  backlog {}\n",
                  tcp ? "inbound_tcp" : "inbound", BindText({config.inbound_ip, port}),
                  EscapeWord(config.certificate_pem), EscapeWord(config.ca_pem), alpn,
                  ForwardedAlpnNames(tcp), http1 ? " proto h1" : "", kWaitingInbound);
  out += fmt::format("  {} if {{ ssl_c_s_dn(CN),map({}) -m found }}\n",
                     tcp ? "tcp-request content reject" : "http-request deny deny_status 403",
                     EscapeWord(RemovedPath(config)));
  if (tcp) {
    out += RenderConnectionShedding() + RenderConnectionLog(config);
    out += fmt::format(
        "  mode tcp\n  maxconn {}\n{}  tcp-request content reject unless {{ ssl_fc_alpn -m found }}\n"
        "{}{}  use_backend int_%[ssl_fc_alpn]\n\n",
        TcpShare(config), kClientAlive, RenderTcpWait(table, config, "ssl_fc_alpn,regsub(^,int_)"),
        kForwardedRule);
  } else {
    out += RenderInboundShedding(config) + RenderReplicaHeader(table);
    // Without a service both floors agree on, the request was meant for a service this node does not know
    // (yet).
    out += fmt::format(
        "  http-request return status 503 errorfile {} unless {{ ssl_fc_alpn -m found }}\n"
        "{}  http-request del-header X-Homeostat-Service\n{}{}  use_backend in_%[ssl_fc_alpn]\n\n",
        EscapeWord(RefusalPath(config)),
        std::string(kBeginRule).append(kReadRankRule).append(kReadVersionRule),
        RenderHttpWait(table, config, "ssl_fc_alpn,regsub(^,in_)"), kForwardedRule);
  }
}

// What this node's own door enters by: the lower floor without TLS. Only this HAProxy can open the socket.
void RenderOwn(std::string& out, const DoorTable& table, const DoorConfig& config) {
  out += fmt::format(
      R"(frontend own
  bind unix@{}{}
{}  http-request set-var(txn.service) req.hdr(x-homeostat-service,1)
  http-request del-header X-Homeostat-Service
  use_backend in_%[var(txn.service)]

)",
      EscapeWord(OwnSocketPath(config)), WorkersOnly(config),
      RenderReplicaHeader(table).append(kBeginRule).append(kReadRankRule).append(kReadVersionRule));
}

// Requests of each service (stats.h), and how many of them met a full replica in the last second (gpc0): one table for all.
// gpc1 counts the answers that failed or were slow.
void RenderBudget(std::string& out) {
  out += fmt::format(
      "backend {}\n  stick-table type string len {} size 10k expire 1h store "
      "http_req_cnt,http_fail_cnt,conn_cur,http_req_rate(1s),gpc0,gpc0_rate(1s),gpc1,gpc1_rate(1s)\n\n",
      kBudgetTable, kDoorNameMax);
}

void RenderServers(std::string& out, const Backends& backends, const std::string& backend,
                   const ServerWriter& words) {
  const auto found = backends.find(backend);
  if (found == backends.end()) return;
  for (const auto& [name, server] : found->second) {
    if (server.state != ServerState::kReady) continue;
    out += fmt::format("{}{} {}\n", kServerLine, name, words(backend, name, server));
  }
}

// The door's own floor. Connections to other nodes are shared between clients: a TLS handshake for each
// request would cost ten times the request. Ours to the inbound listener are let go long before it would
// close them, so a reused one is alive.
// Retry budget: the floors below mark answers that others had to wait behind, as routers mark packets before
// they drop them (RFC 3168). Once a twentieth of a service's answers are marked or refusals, one request in
// 40 may be tried again, three times at most: less than a tenth more. Before that so few are refused that
// trying them all again is less than that.
// HTTP/2 connections are not shared: a client that reads slowly would hold up the other streams.
void RenderUpper(std::string& out, const std::string& name, bool http2) {
  out += fmt::format(R"(  balance leastconn
  http-reuse {2}
  retry-on conn-failure empty-response junk-response 425
  acl spent sc0_gpc0_rate({1}),mul(20),sub(txn.rate) gt 0
  http-request disable-l7-retry unless {{ method GET HEAD OPTIONS PUT DELETE TRACE }}
  http-request disable-l7-retry if spent !{{ rand(40) eq 0 }}
  http-request set-header X-Homeostat-Service {0}{3}
  acl refused status 425 503
  acl refused_by_us res.hdr(X-Homeostat-Refused) -m found
  acl others_wait res.hdr(X-Homeostat-Full) -m found
  http-response sc-inc-gpc0(0) if others_wait or refused refused_by_us
  http-response del-header X-Homeostat-Full if others_wait
)",
                     name, kBudgetTable, http2 ? "safe" : "always", kRankSuffix);
}

// The floor of the replicas. The rules of overload control come last, since most requests and answers skip them.
// Clients of this box's door may enter here directly, so `option abortonclose` would cancel those that half-close.
void RenderLower(std::string& out, const DoorService& service, const DoorConfig& config) {
  out += fmt::format(R"(  balance leastconn
  retry-on conn-failure empty-response junk-response
  http-request disable-l7-retry unless {{ method GET HEAD OPTIONS PUT DELETE TRACE }}
  errorfile 503 {}
)",
                     EscapeWord(RefusalPath(config)));
  out += RenderReplicaOptions(service) + RenderTimeouts(service);
  out += RenderAnswerLimit(config);
  out += RenderStickyReplica(service, config);
  out += RenderAdmission(service.name, config);
  out += RenderDeadline(service.name, config);
  out += RenderUncountedAnswers();
  out += RenderDeparture(service.name);
  out += RenderAnswerCounting();
}

// A backend's own rules take about 70 KB of HAProxy's memory, and 2 ms of each reload. Shared rules lack only the count of
// recent requests in a queue (admission.h). So they are for services that sleep, of which there may be hundreds, and in a
// large table for containers that publish nothing.
bool SharesRules(const DoorTable& table, const DoorService& service, const DoorServerWriter& words) {
  const bool unpublished = service.any_port && !service.http && service.ports.empty();
  return (service.may_sleep || (unpublished && table.services.size() > kManyDoorServices)) &&
         service.sticky.empty() && RenderTimeouts(service).empty() && RenderReplicaOptions(service).empty() &&
         !HasPages(service) && !words.SpeaksHttp2("b_" + service.name);
}

// Sections that name no defaults take the last ones.
void RenderSharedRules(std::string& out, const DoorConfig& config) {
  out += "defaults upper\n" + RenderDefaults(config);
  RenderUpper(out, "%[be_name,field(2,_,0)]", false);
  out += "\ndefaults lower\n" + RenderDefaults(config);
  RenderLower(out, {}, config);
  out += "\ndefaults\n" + RenderDefaults(config);
}

void RenderBackends(std::string& out, const DoorService& service, bool shares, const Backends& backends,
                    const DoorServerWriter& words, const DoorConfig& config) {
  const std::string& name = service.name;
  out += fmt::format("backend b_{}{}\n", name, shares ? " from upper" : "");
  if (!shares) RenderUpper(out, name, words.SpeaksHttp2("b_" + name));
  out += RenderTimeouts(service);
  out += kRampQueueTimeout;
  out += RenderErrorPages(service) + RenderStickyBox(service, config) +
         RenderVersionServer("b_", service, config);
  RenderServers(out, backends, "b_" + name, std::cref(words));
  out += fmt::format("\nbackend in_{}{}\n", name, shares ? " from lower" : "");
  if (!shares) RenderLower(out, service, config);
  out += RenderVersionServer("in_", service, config);
  // Lines of servers are no part of the shape, and another protocol needs a reload.
  if (words.SpeaksHttp2("in_" + name)) out += "  # h2c\n";
  RenderServers(out, backends, "in_" + name, std::cref(words));
  out += '\n';
  if (!HasTcp(service)) return;
  for (const char* prefix : {"t_", "int_"}) {
    out += fmt::format("backend {}{}\n  mode tcp\n  balance leastconn\n{}", prefix, name, kServerAlive);
    out += kConnectionRules;
    if (std::string_view(prefix) == "t_") out += RenderFirstAnswers();
    RenderServers(out, backends, prefix + name, std::cref(words));
    out += '\n';
  }
}

}  // namespace

std::string RenderHeader(const DoorConfig& config, const std::string& name, std::string_view further) {
  const std::string socket = fmt::format("{}/{}.sock", config.dir, name);
  return fmt::format(
      "  default_backend {0}{1}\n\nbackend {0}{1}\n  mode tcp\n{2}it unix@{3} send-proxy-v2\n\n"
      "frontend with_{1}\n  mode tcp\n  bind unix@{4}{5}\n{6}\n",
      kHeaderBackend, name, kServerLine, EscapeWord(SeenByWorker(config, socket)), EscapeWord(socket),
      WorkersOnly(config), further);
}

std::string RenderRefusal(std::string_view body) {
  return fmt::format(
      "HTTP/1.1 425 Too Early\r\nContent-Length: {}\r\nContent-Type: text/plain\r\nRetry-After: 1\r\n"
      "X-Homeostat-Refused: 1\r\n\r\n{}",
      body.size(), body);
}

std::string RenderConfig(const DoorTable& table, const DoorConfig& config, const DoorPorts& ports,
                         const std::set<Endpoint>& taken) {
  std::string out;
  const std::vector<const DoorService*> services = Usable(table);
  const Backends backends = BackendsOf(table);
  RenderGlobal(out, table, config);
  out += RenderRulesSections(table, config) + RenderAccessLogSection(table, config);
  const std::uint32_t tcp_share = TcpShareOfPort(config, services);
  std::set<Endpoint> bound = taken;
  if (config.door && bound.insert(config.door).second) RenderDoor(out, table, config, false, bound);
  if (!config.sites_mark.empty() && bound.insert(config.tls_door).second)
    RenderDoor(out, table, config, true, bound);
  for (const DoorService* service : services) {
    for (const PublishedPort& port : service->ports) {
      const Endpoint endpoint{config.door.ip, port.port};
      if (config.door && port.port != 0 && bound.insert(endpoint).second)
        RenderPort(out, table, *service, port, endpoint, config, tcp_share, bound);
    }
  }
  RenderBudget(out);
  out += RenderAnswersTable() + RenderOpenTable() + RenderClientsTable();
  RenderOverflow(out, table, config);
  out += RenderSheddingTables();
  RenderOwn(out, table, config);
  out += RenderForwarding(table, config) + RenderVersionSections(table, config);
  out += RenderWaiting(table, config);
  RenderInbound(out, table, services, config, ports.http, false);
  RenderInbound(out, table, services, config, ports.tcp, true);
  const DoorServerWriter words(table, config);
  const auto shares = [&](const DoorService* service) { return SharesRules(table, *service, words); };
  if (std::ranges::any_of(services, shares)) RenderSharedRules(out, config);
  for (const DoorService* service : services)
    RenderBackends(out, *service, shares(service), backends, words, config);
  return out;
}

}  // namespace hs
