#include "runtime/door/syn_limit.h"

#include <fmt/format.h>

#include "core/door/handshake_window.h"

namespace hs {
namespace {

std::string SynLimitTable(const DoorConfig& config) { return fmt::format("inet hs_{:.8}_door", config.node); }

}  // namespace

// The chain follows the operator's filters, so a connection that those drop takes no share and gets no answer.
// A flush of the table keeps the rates of the addresses.
std::string RenderSynLimit(const DoorConfig& config, std::int64_t per_second) {
  std::string proxies;
  for (const auto* networks : {&config.trusted_proxies, &config.proxy_protocol}) {
    for (const std::string& network : *networks)
      proxies +=
          fmt::format("    {} saddr {} goto ordinary\n", network.contains(':') ? "ip6" : "ip", network);
  }
  const IpAddress& ip = config.tls_door.ip;
  return fmt::format(
      R"(table {table} {{
  set port {{ type inet_service; flags timeout; }}
  set sources {{ type ipv4_addr; flags dynamic, timeout; timeout 2s; size 20000; }}
  set sources6 {{ type ipv6_addr; flags dynamic, timeout; timeout 2s; size 20000; }}
}}
flush table {table}
flush set {table} port
add element {table} port {{ {port} timeout {lasts}ms }}
table {table} {{
  chain ordinary {{
    limit rate over {rate}/second burst {burst} packets reject with tcp reset
  }}
  chain flooding {{
    limit rate over {rate}/second burst {burst} packets reject with tcp reset
  }}
  chain by_source {{
{proxies}    update @sources {{ ip saddr limit rate over {flood}/second burst {flood} packets }} goto flooding
    update @sources6 {{ ip6 saddr limit rate over {flood}/second burst {flood} packets }} goto flooding
    goto ordinary
  }}
  chain arriving {{
    type filter hook input priority filter + 100;
    tcp flags & (syn | ack) == syn {address}tcp dport @port goto by_source
  }}
}}
)",
      fmt::arg("table", SynLimitTable(config)), fmt::arg("port", config.tls_door.port),
      fmt::arg("lasts", ToMs(kSynLimitLasts)), fmt::arg("rate", per_second),
      fmt::arg("burst", 1 + per_second / 8), fmt::arg("flood", kFloodPerSecond), fmt::arg("proxies", proxies),
      fmt::arg("address", ip.IsUnspecified()
                              ? ""
                              : fmt::format("{} daddr {} ", ip.IsV4() ? "ip" : "ip6", ip.ToString())));
}

std::string RenderSynLimitRemoval(const DoorConfig& config) {
  return fmt::format("table {0} {{ }}\ndelete table {0}\n", SynLimitTable(config));
}

}  // namespace hs
