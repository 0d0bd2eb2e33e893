#include "runtime/door/replica_options.h"

#include <fmt/format.h>

#include <algorithm>

namespace hs {
namespace {

// HAProxy compares the beginning of a type. It leaves out responses with a Content-Encoding or `no-transform`.
constexpr std::string_view kCompressedTypes =
    "text/html text/plain text/css text/javascript text/xml text/csv text/markdown application/javascript "
    "application/x-javascript application/json application/ld+json application/manifest+json application/xml "
    "application/xhtml+xml application/rss+xml application/atom+xml application/wasm image/svg+xml font/ttf "
    "font/otf";
// HAProxy stops compressing while it is busy for more than this share of its time, in percent.
constexpr int kCompressionBusyMax = 60;

}  // namespace

bool HasFurtherPorts(const DoorService& service) {
  return service.port != 0 &&
         std::ranges::any_of(service.route_rules, [](const RouteRule& rule) { return rule.port != 0; });
}

std::string RenderForgedPort(const DoorTable& table) {
  return std::ranges::any_of(table.services, HasFurtherPorts) ? "  http-request del-header X-Homeostat-Port\n"
                                                              : "";
}

std::string RenderPortChoice(const RouteRule& rule, const std::string& at) {
  return rule.port == 0 ? ""
                        : fmt::format("  http-request set-header X-Homeostat-Port {} if {}\n", rule.port, at);
}

std::string RenderReplicaOptions(const DoorService& service) {
  std::string out;
  if (service.compress)
    out += fmt::format("  compression algo gzip\n  compression type {}\n", kCompressedTypes);
  if (!HasFurtherPorts(service)) return out;
  return out + fmt::format(R"(  http-request set-dst-port int({})
  http-request set-dst-port req.hdr_val(x-homeostat-port) if {{ req.hdr(x-homeostat-port) -m found }}
  http-request del-header X-Homeostat-Port
)",
                           service.port);
}

std::string RenderCompressionGlobal(const DoorTable& table) {
  return std::ranges::any_of(table.services, &DoorService::compress)
             ? fmt::format("  maxcompcpuusage {}\n", kCompressionBusyMax)
             : "";
}

}  // namespace hs
