#include "runtime/door/clients.h"

#include <fmt/format.h>

namespace hs {
namespace {

constexpr int kProxiesInRowMax = 8;

// HAProxy has no loops. An entry that is missing leaves the variable as it is.
std::string RenderClientBehindProxies(const DoorConfig& config) {
  std::string out;
  // One line each, since a line has at most 64 words.
  for (const std::string& network : config.trusted_proxies)
    out += fmt::format("  acl proxy src {0}\n  acl client_is_proxy var(txn.client) -m ip {0}\n", network);
  out += "  acl passed_on req.hdr(X-Forwarded-For) -m found\n  http-request set-var(txn.client) src\n";
  for (int hop = 1; hop <= kProxiesInRowMax; ++hop) {
    out += fmt::format(
        R"raw(  http-request set-var(txn.client) 'req.hdr(X-Forwarded-For,-{}),regsub("^([0-9.]+):[0-9]+$|^[[](.*)[]].*$","\1\2")' if proxy client_is_proxy
)raw",
        hop);
  }
  return out +
         R"(  http-request set-var(txn.client) str(0.0.0.0) unless { var(txn.client) -m ip 0.0.0.0/0 ::/0 }
  http-request set-header X-Real-IP %[var(txn.client)] if !proxy or passed_on or !{ req.hdr(X-Real-IP) -m found }
)";
}

}  // namespace

std::string RenderProxyProtocol(const DoorConfig& config) {
  std::string out;
  for (const std::string& network : config.proxy_protocol)
    out += fmt::format("  acl sends_header src {}\n", network);
  return out.empty() ? out : out + "  tcp-request connection expect-proxy layer4 if sends_header\n";
}

std::string RenderClient(const DoorConfig& config, std::string_view scheme) {
  const bool proxies = !config.trusted_proxies.empty();
  return fmt::format(
      R"({0}  http-request del-header X-Forwarded- -m beg{1}
  http-request del-header Forwarded{1}
  http-request set-header X-Forwarded-Proto {2}{3}
  option forwardfor
)",
      proxies ? RenderClientBehindProxies(config) : "  http-request set-header X-Real-IP %[src]\n",
      proxies ? " unless proxy" : "", scheme,
      proxies ? " unless { req.hdr(X-Forwarded-Proto) -m found }" : "");
}

}  // namespace hs
