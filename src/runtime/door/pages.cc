#include "runtime/door/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "api/logs/request_line.h"
#include "base/hash.h"
#include "core/model/route_rules.h"
#include "runtime/door/access_log.h"

namespace hs {
namespace {

std::string_view PageOf(const DoorService& service) {
  for (const RouteRule& rule : service.route_rules) {
    if (!rule.error_page.empty()) return rule.error_page;
  }
  return {};
}

// The page is part of the line, since HAProxy percent-encodes the line breaks of a text that it looks up.
std::string PageReply(std::string_view page) {
  std::string words = R"(content-type "text/html; charset=utf-8" hdr Cache-Control no-store string )";
  for (const char c : page) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = byte < 128 && std::isalnum(byte) != 0;
    words += is_plain ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
  }
  return words;
}

}  // namespace

bool HasPages(const DoorService& service) { return !PageOf(service).empty(); }

std::string RenderErrorPages(const DoorService& service) {
  if (!HasPages(service)) return "";
  return fmt::format(R"(  http-error status 502 {0}
  http-error status 503 {0} hdr Retry-After 1
  http-error status 504 {0}
  http-response return status 503 {0} hdr Retry-After 1 hdr X-Homeostat-Refused 1 if refused refused_by_us
)",
                     PageReply(PageOf(service)));
}

std::string RenderMaintenance(const DoorTable& table, const DoorConfig& config, std::string_view condition) {
  const char* client = config.trusted_proxies.empty() ? "src" : "var(txn.client)";
  std::string out;
  for (const DoorService* service : Usable(table)) {
    if (!service->maintenance) continue;
    std::string at = fmt::format("{{ var(txn.way) -m str b_{0} in_{0} }}{1}", service->name, condition);
    const std::string allowed = fmt::format("allowed_{:016x}", Hash64(service->name));
    for (const std::string& network : *service->maintenance) {
      if (IsNetwork(network)) out += fmt::format("  acl {} {} -m ip {}\n", allowed, client, network);
    }
    if (std::ranges::any_of(*service->maintenance, IsNetwork)) at += " !" + allowed;
    out += RenderUnmeasured(table, "http-request", at);
    if (HasAccessLog(*service))
      out += fmt::format("  http-request set-var(txn.pace) str({}) if {}\n", kMaintenanceOutcome, at);
    out += fmt::format("  http-request return status 503 {} hdr Retry-After 60 if {}\n",
                       PageReply(HasPages(*service) ? PageOf(*service)
                                                    : "this site is down for maintenance: try again later\n"),
                       at);
  }
  return out;
}

std::string RenderDoorHealth(const DoorTable& table, const DoorConfig& config) {
  if (config.health_path.empty()) return "";
  return fmt::format(R"(  http-request set-log-level silent if {{ path {0} }}
  http-request return status {1} content-type "text/plain" string "{2}\n" hdr Cache-Control no-store if {{ path {0} }}
)",
                     config.health_path, table.leaving ? 503 : 200,
                     table.leaving ? "this box drains or shuts down" : "ok");
}

}  // namespace hs
