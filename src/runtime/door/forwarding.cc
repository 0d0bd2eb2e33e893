#include "runtime/door/forwarding.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/model/route_rules.h"
#include "runtime/door/shaping.h"
#include "runtime/door/stats.h"
#include "runtime/door/waiting.h"

namespace hs {
namespace {

constexpr std::string_view kForwardPrefix = "forward_";
// Requests that go to a forwarder first, at one time. Further ones try the last table first. The door has no connections to
// its forwarders yet, and a handshake for each request of a busy door takes more CPU than it has.
constexpr int kForwardedFirstMax = 64;

// Traffic that needs backends of its own.
struct ForwardKind {
  std::string_view name;
  std::string_view peer;  // the forwarder's backend, and the ALPN name
  int http_version = 0;   // 0: plain TCP
  // May be sent twice. So it is cut when its forwarder falls silent, and is tried again.
  bool repeatable = false;
};
constexpr ForwardKind kForwardKinds[] = {
    {"get", "peer:http", 1, true}, {"http", "peer:http", 1}, {"h2", "peer:h2", 2}, {"tcp", "peer:tcp", 0}};

bool IsPlainTcp(const DoorService* service) {
  return std::ranges::any_of(service->ports, [](const PublishedPort& port) { return !port.http; });
}

bool IsKindInUse(const ForwardKind& kind, const std::vector<const DoorService*>& services) {
  if (kind.http_version == 0) return std::ranges::any_of(services, IsPlainTcp);
  return kind.http_version == 1 || HasH2c(services);
}

// A stopped agent's socket still accepts, so it has to say something. Two answers in a row give a returned agent a second
// to update the table.
std::string RenderAgentCheck(const DoorConfig& config) {
  return fmt::format(R"(backend agent
  mode tcp
  option tcp-check
  tcp-check expect string {}
  timeout check 1500ms
  server it {} check inter 1s fall 1 rise 2

frontend agent_state
  {}
  default_backend peer:state

backend peer:state
  http-request return status 200 if {{ nbsrv(agent) gt 0 }}
  http-request return status 503

)",
                     kAgentAnswer, InnerSocket(config, "agent"), InnerBind(config, "state"));
}

// Requests are counted, so that the retry budget holds and a forwarder reports the demand.
std::string RenderRouted(const DoorTable& table, const DoorConfig& config, const ForwardTimeouts& timeouts) {
  const std::string or_sleeps = HasSleepers(table) ? fmt::format(" or {{ var(txn.routed),map({}) -m found }}",
                                                                 EscapeWord(WaitsPath(config)))
                                                   : "";
  return fmt::format(R"(frontend routed
  {0}
  http-request set-var(txn.service) req.hdr(x-homeostat-forward)
  http-request set-var(txn.routed) str(b_),concat(,txn.service)
  http-request del-header X-Homeostat-Forward
  http-request return status 503 errorfile {1} unless {{ var(txn.routed),nbsrv -m int gt 0 }}{7}
  http-request track-sc0 var(txn.routed) table {2}
  http-request set-var(txn.rate) sc0_http_req_rate({2})
{8}  use_backend %[var(txn.routed)]

backend peer:http
{6}  server it {3} proto h1

backend peer:h2
{6}  server it {3} proto h2

frontend routed_tcp
  mode tcp
  {4} accept-proxy
{9}  use_backend t_%[fc_pp_unique_id]

backend peer:tcp
  mode tcp
  server it {5}

)",
                     InnerBind(config, "routed"), EscapeWord(RefusalPath(config)), kBudgetTable,
                     InnerSocket(config, "routed"), InnerBind(config, "routedt"),
                     InnerSocket(config, "routedt"), timeouts.longest, or_sleeps,
                     RenderHttpWait(table, config, "var(txn.routed)"),
                     RenderTcpWait(table, config, "fc_pp_unique_id,regsub(^,t_)"));
}

// Tries a forwarder, then the last table, then a forwarder again. A refusal has reached no replica, whatever the method.
// A connection of plain TCP names its service in a PROXY header, which crosses to the forwarder as its first bytes.
std::string RenderAgentless(const ForwardKind& kind, const DoorConfig& config,
                            const ForwardTimeouts& timeouts) {
  const std::string socket = fmt::format("f{}", kind.name);
  std::string out = fmt::format("backend agentless_{}\n", kind.name);
  if (kind.http_version == 0) {
    out += fmt::format("  mode tcp\n  server others {} send-proxy-v2 proxy-v2-options unique-id\n",
                       InnerSocket(config, socket));
  } else {
    out += timeouts.longest + timeouts.by_rule;
    out += fmt::format(R"(  balance first
  retries 2
  retry-on 425{0}
  http-request set-header X-Homeostat-Forward %[var(txn.way),field(2,_,0)]
  server others {1} proto h{3} maxconn {4}
  server last {2} proto h{3}
  server refused {1} proto h{3}
)",
                       kind.repeatable ? " empty-response" : "", InnerSocket(config, socket),
                       InnerSocket(config, "routed"), kind.http_version, kForwardedFirstMax);
  }
  return out + fmt::format("\nfrontend forwarding_{0}\n  mode {1}\n  {2}\n  default_backend {3}{0}\n\n",
                           kind.name, kind.http_version == 0 ? "tcp" : "http", InnerBind(config, socket),
                           kForwardPrefix);
}

// The check ends at its first step while this box's agent answers. L7OKC takes a server out without cutting its requests.
std::string RenderForwardBackend(const ForwardKind& kind, const DoorConfig& config) {
  std::string out = fmt::format(R"(backend {}{}
  balance leastconn
  timeout connect 2s
  timeout check 1s
  option httpchk
  http-check connect addr {}
  http-check send
  http-check expect error-status L7OKC status 503
  http-check connect ssl alpn peer:state proto h1
  http-check send
  http-check expect error-status L7OKC status 200
)",
                                kForwardPrefix, kind.name, InnerSocket(config, "state"));
  if (kind.http_version == 0) return out + "  mode tcp\n";
  out += fmt::format("  http-reuse {}\n", kind.http_version == 2 ? "safe" : "always");
  for (const int status : {502, 503}) {
    if (status == 503 || kind.repeatable)
      out += fmt::format("  errorfile {} {}\n", status, EscapeWord(RefusalPath(config)));
  }
  return out;
}

}  // namespace

std::string AgentSocketPath(const DoorConfig& config) { return config.dir + "/agent.sock"; }

std::string RenderForwarding(const DoorTable& table, const DoorConfig& config) {
  const std::vector<const DoorService*> services = Usable(table);
  const ForwardTimeouts timeouts = ForwardTimeoutsOf(services);
  std::string out = RenderAgentCheck(config) + RenderRouted(table, config, timeouts);
  if (!config.door) return out;
  const Backends backends = WithForwarders({}, table);
  for (const ForwardKind& kind : kForwardKinds) {
    if (!IsKindInUse(kind, services)) continue;
    out += RenderAgentless(kind, config, timeouts) + RenderForwardBackend(kind, config);
    if (kind.http_version != 0) out += timeouts.longest;
    const std::string backend = fmt::format("{}{}", kForwardPrefix, kind.name);
    for (const auto& [name, server] : backends.at(backend))
      out += fmt::format("  server {} {}\n", name, ForwarderWords(backend, name, server, config));
    out += '\n';
  }
  return out;
}

std::string RenderForwardChoice(const DoorTable& table) {
  std::string out = "  use_backend %[var(txn.way)] if { nbsrv(agent) gt 0 }\n";
  const std::vector<const DoorService*> services = Usable(table);
  for (const DoorService* service : services) {
    if (service->http_protocol == HttpProtocol::kH2c)
      out += fmt::format("  acl h2c var(txn.way) -m str b_{0} in_{0}\n", service->name);
  }
  if (HasH2c(services))
    out +=
        "  use_backend agentless_h2 if h2c { nbsrv(forward_h2) gt 0 }\n  use_backend %[var(txn.way)] if "
        "h2c\n";
  return out +
         R"(  use_backend agentless_get if METH_GET !{ req.hdr(upgrade) -m found } { nbsrv(forward_get) gt 0 }
  use_backend agentless_http if { nbsrv(forward_http) gt 0 }
)";
}

std::string RenderTcpForwardChoice(const DoorService& service) {
  return fmt::format(R"(  unique-id-format {1}
  use_backend agentless_tcp if {{ nbsrv(agent) eq 0 }} {{ nbsrv(int_{0}) eq 0 }} {{ nbsrv(forward_tcp) gt 0 }}
)",
                     service.name,
                     service.may_sleep ? fmt::format("%[var(txn.held,{})]", service.name) : service.name);
}

std::string_view ForwardedAlpnNames(bool tcp) {
  return tcp ? ",peer:state,peer:tcp" : ",peer:state,peer:http,peer:h2";
}

Backends WithForwarders(Backends backends, const DoorTable& table) {
  for (const ForwardKind& kind : kForwardKinds) {
    auto& servers = backends[fmt::format("{}{}", kForwardPrefix, kind.name)];
    for (const DoorServer& box : table.forwarders) {
      const std::uint16_t port = kind.http_version == 0 ? box.tcp_port : box.address.port;
      if (port != 0 && IsSafeName(box.name))
        servers.emplace(box.name, ServerRun{.address = {box.address.ip, port}, .tls = true});
    }
  }
  return backends;
}

bool IsForwardBackend(const std::string& backend) { return backend.starts_with(kForwardPrefix); }

std::string ForwarderWords(const std::string& backend, const std::string& name, const ServerRun& server,
                           const DoorConfig& config) {
  const ForwardKind& kind = *std::ranges::find(
      kForwardKinds, std::string_view(backend).substr(kForwardPrefix.size()), &ForwardKind::name);
  std::string words = fmt::format(
      "{} weight 1 ssl crt {} ca-file {} verify required sni str({}) alpn {} check inter 1s fall 1 rise 1",
      server.address.ToString(), EscapeWord(config.certificate_pem), EscapeWord(config.ca_pem), name,
      kind.peer);
  if (kind.http_version != 0)
    words += fmt::format(" proto h{} pool-max-conn 256 pool-purge-delay 30s", kind.http_version);
  if (kind.repeatable) words += " on-marked-down shutdown-sessions";
  return words;
}

}  // namespace hs
