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

std::string RenderClientAddress(const DoorConfig& config) {
  return config.trusted_proxies.empty() ? "  tcp-request session set-var(sess.client) src,concat()\n" : "";
}

std::string RenderClient(const DoorConfig& config, std::string_view scheme) {
  if (config.trusted_proxies.empty()) {
    return fmt::format(R"(  http-request del-header X-Forwarded- -m beg
  http-request del-header Forwarded
  http-request set-header X-Real-IP %[var(sess.client)]
  http-request add-header X-Forwarded-Proto {}
  http-request add-header X-Forwarded-For %[var(sess.client)]
)",
                       scheme);
  }
  return RenderClientBehindProxies(config) +
         fmt::format(R"(  http-request del-header X-Forwarded- -m beg unless proxy
  http-request del-header Forwarded unless proxy
  http-request set-header X-Forwarded-Proto {} unless {{ req.hdr(X-Forwarded-Proto) -m found }}
  option forwardfor
)",
                     scheme);
}

}  // namespace hs
