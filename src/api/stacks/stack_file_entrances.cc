// Ports, routes and networks as compose keys.
#include <fmt/format.h>

#include <algorithm>

#include "api/stacks/stack_file.h"
#include "api/stacks/stack_file_parts.h"
#include "core/model/route_rules.h"

namespace hs {

std::string PortText(const PublishedPort& port) {
  std::string text = port.address.contains(':') ? "[" + port.address + "]" : port.address;
  text += (text.empty() ? "" : ":") + std::to_string(port.port);
  if (port.target != 0) text += ":" + std::to_string(port.target);
  return port.udp ? text + "/udp" : text;
}

namespace stack_file {
namespace {

json::value PortEntry(const PublishedPort& port) {
  if (!port.http && !port.on_host && !port.header) return JsonText(PortText(port));
  json::object out;
  Put(out, "published", port.port);
  Put(out, "target", port.target);
  PutText(out, "host_ip", port.address);
  if (port.udp) out["protocol"] = "udp";
  if (port.http) out["app_protocol"] = "http";
  if (port.on_host) out["mode"] = "host";
  Put(out, "x-proxy-protocol", port.header);
  return out;
}

json::object RouteEntry(const ServiceSpec& spec, const HttpRoute& route) {
  json::object out;
  PutText(out, "host", route.host);
  PutText(out, "path", route.path);
  const auto rule = std::ranges::find(spec.route_rules, route, &RouteRule::route);
  if (rule == spec.route_rules.end()) return out;
  const auto [ask, page] = QuestionOf(*rule);
  Put(out, "users", JsonTexts(rule->users));
  Put(out, "from", JsonTexts(rule->from));
  Put(out, "deny", JsonTexts(rule->deny));
  Put(out, "port", rule->port);
  Put(out, "access_log", rule->access_log);
  if (!rule->error_page.empty()) out["error_page"] = json::object{{"content", JsonText(rule->error_page)}};
  PutText(out, "strip", rule->strip);
  PutText(out, "ask", Text(ask));
  PutText(out, "ask_page", Text(page));
  Put(out, "ask_headers", JsonTexts(rule->ask_headers));
  PutText(out, "redirect", rule->redirect);
  if (const PatternRedirect& redirect = rule->pattern_redirect; !redirect.match.empty()) {
    json::object entry;
    PutText(entry, "match", redirect.match);
    PutText(entry, "to", redirect.to);
    Put(entry, "permanent", redirect.permanent);
    out["redirect"] = std::move(entry);
  }
  PutSpan(out, "timeout", rule->timeout);
  if (rule->rate_limit.requests != 0) {
    json::object entry{{"requests", rule->rate_limit.requests}};
    PutSpan(entry, "period", rule->rate_limit.period);
    out["rate_limit"] = std::move(entry);
  }
  for (const auto& [name, value] : rule->headers) {
    if (!out.contains("headers")) out["headers"] = json::object();
    out["headers"].as_object()[name] = JsonText(value);
  }
  return out;
}

json::value TlsEntry(const RouteTls& tls) {
  const bool automatic = tls.certificate == kCertificateAuto;
  if (automatic && tls.hsts_seconds == 0 && tls.dns.empty()) return "auto";
  json::object out;
  Put(out, "auto", automatic);
  if (!automatic) PutText(out, "secret", tls.certificate);
  PutText(out, "dns", tls.dns);
  PutText(out, "keys", tls.dns_keys);
  PutSpan(out, "hsts", std::chrono::seconds(tls.hsts_seconds));
  return out;
}

// The port that is named last is the service's own. If necessary, a route is repeated to name it there.
void WriteOwnPort(std::uint16_t port, json::array& routes) {
  const auto has_port = [](const json::value& route) { return route.as_object().contains("port"); };
  const auto own = std::ranges::find_if_not(routes, has_port);
  if (own == routes.end()) return;
  const bool is_last = std::none_of(own, routes.end(), has_port);
  Put(own->as_object(), "port", port);
  if (!is_last) routes.push_back(json::value(*own));
}

void WriteRoutes(const ServiceSpec& spec, json::object& out) {
  json::array routes;
  for (const HttpRoute& route : AllRoutes(spec.http, spec.more_routes))
    routes.push_back(RouteEntry(spec, route));
  if (routes.empty()) return;
  if (spec.container) WriteOwnPort(spec.container->port, routes);
  json::object& first = routes[0].as_object();
  Put(first, "compress", spec.compress);
  Put(first, "tls", TlsEntry(spec.tls));
  if (spec.http_protocol == HttpProtocol::kH2c) first["protocol"] = "h2c";
  if (!spec.sticky.empty()) first["sticky"] = json::object{{"cookie", JsonText(spec.sticky)}};
  out["x-http"] = routes.size() == 1 ? json::value(first) : json::value(routes);
}

void WriteNetworks(const ServiceSpec& spec, bool joins_default, Declared& declared, json::object& out) {
  json::object uses;
  json::array keys;
  bool aliased = false;
  for (const NetworkUse& use : spec.networks) {
    json::object network, options, aliases;
    Put(network, "internal", use.internal);
    Put(network, "enable_ipv6", use.ipv6);
    Put(options, "com.docker.network.driver.mtu", use.mtu);
    Put(network, "driver_opts", std::move(options));
    Put(aliases, "aliases", JsonTexts(use.aliases));
    if (uses.empty()) PutText(aliases, "ipv4_address", spec.ipv4_address);
    const std::string key = declared.networks.KeyOf(use.name, std::move(network));
    aliased = aliased || !aliases.empty();
    uses[key] = std::move(aliases);
    keys.push_back(JsonText(key));
  }
  // A plain process has no `network_mode`, and says the same with Docker's own networks.
  if (!spec.container && !spec.network_mode.empty()) {
    const std::string key = declared.networks.KeyOf(spec.network_mode, json::object{{"external", true}});
    uses[key] = json::object{};
    keys.push_back(JsonText(key));
  }
  if (aliased) {
    out["networks"] = std::move(uses);
  } else if (!joins_default || keys.size() != 1 || !uses.contains("default")) {
    Put(out, "networks", std::move(keys));
  }
}

}  // namespace

void WriteEntrances(const ServiceSpec& spec, bool joins_default, Declared& declared, json::object& out) {
  json::array ports, inner;
  for (const PublishedPort& port : spec.ports) ports.push_back(PortEntry(port));
  for (const InnerPort& port : spec.inner_ports)
    inner.push_back(JsonText(fmt::format("{}:{}", port.port, port.target)));
  Put(out, "ports", std::move(ports));
  if (spec.container && spec.container->port != 0 && !spec.http) {
    const std::uint16_t port = spec.container->port;
    if (spec.ports.empty() || spec.ports.front().target != port || spec.ports.front().udp || port == 443)
      out["expose"] = JsonTexts({std::to_string(port)});
  }
  Put(out, "x-inner-ports", std::move(inner));
  WriteRoutes(spec, out);
  WriteNetworks(spec, joins_default, declared, out);
}

}  // namespace stack_file
}  // namespace hs
