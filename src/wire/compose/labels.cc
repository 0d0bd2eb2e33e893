// Labels. Most are for programs that ask Docker; Traefik's say which requests a service wants, and that is its route.
#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <set>

#include "base/text.h"
#include "core/model/route_rules.h"
#include "core/model/self_signed.h"
#include "wire/compose/draft.h"
#include "wire/compose/url_text.h"
#include "wire/names.h"

namespace hs::compose {

namespace {

// The texts in `Name(`...`, `...`)` of a rule, however often it is there; quotes are ` or ".
std::vector<std::string> Arguments(std::string_view rule, std::string_view name) {
  std::vector<std::string> texts;
  const std::string call = fmt::format("{}(", name);
  for (std::size_t at = rule.find(call); at != std::string_view::npos; at = rule.find(call, at)) {
    at += call.size();
    const std::size_t close = std::min(rule.find(')', at), rule.size());
    while ((at = rule.find_first_of("`\"'", at)) < close) {
      const std::size_t end = rule.find(rule[at], at + 1);
      if (end == std::string_view::npos) return texts;
      texts.emplace_back(rule.substr(at + 1, end - at - 1));
      at = end + 1;
    }
    at = close;
  }
  return texts;
}

bool IsPlain(const HttpRoute& route) {
  return (route.host.empty() || IsWord(route.host, ".-", 253)) && route.path.starts_with('/') &&
         IsLine(route.path, 4096) && route.path.find(' ') == std::string::npos;
}

// What a rule of Traefik says, as far as doors know it.
struct RuleRead {
  std::vector<HttpRoute> routes;
  std::vector<HttpRoute> without;  // parts of them that it leaves out
  std::vector<std::string> from;   // addresses, if it is for some only
  std::vector<std::string> deny;   // addresses that it leaves out
  bool exact = false;              // it is not for what is below its paths
  bool known = false;              // false: doors would let in more than it does
};

// What keeps requests out by something else than host, path and address.
constexpr std::string_view kUnknown[] = {"Header", "Query", "Method(", "PathRegexp(", "!"};

// Takes parts such as `!PathPrefix(`/a`)` out of a rule. Returns their arguments.
std::vector<std::string> TakeExceptions(std::string& rule, std::initializer_list<std::string_view> names) {
  std::vector<std::string> paths;
  for (const std::string_view name : names) {
    for (std::size_t at = 0; (at = rule.find(fmt::format("{}(", name))) != std::string::npos;) {
      const std::size_t end = std::min(rule.find(')', at), rule.size() - 1) + 1;
      std::ranges::move(Arguments(std::string_view(rule).substr(at, end - at), name),
                        std::back_inserter(paths));
      rule.erase(at, end - at);
    }
  }
  return paths;
}

// Every host with every path: also where a rule joins some of them only, which is rare. None: doors do not know it.
RuleRead ReadRule(std::string rule) {
  RuleRead read;
  const std::vector<std::string> without = TakeExceptions(rule, {"!PathPrefix", "!Path"});
  read.deny = TakeExceptions(rule, {"!ClientIP"});
  const auto has = [&](std::string_view word) { return rule.find(word) != std::string::npos; };
  read.exact = has("Path(");
  read.from = Arguments(rule, "ClientIP");
  std::vector<std::string> hosts = Arguments(rule, "Host");
  std::vector<std::string> paths = Arguments(rule, read.exact ? "Path" : "PathPrefix");
  read.known = (!hosts.empty() || (!paths.empty() && !has("HostRegexp"))) &&
               std::ranges::none_of(kUnknown, has) &&
               (!has("||") || (read.from.empty() && read.deny.empty() && without.empty())) &&
               !(read.exact && std::ranges::find(paths, "/") != paths.end());
  if (hosts.empty()) hosts.emplace_back();
  if (paths.empty()) paths.emplace_back("/");
  for (const std::string& host : hosts) {
    const auto take = [&](const std::string& path, std::vector<HttpRoute>& to) {
      const HttpRoute route{Lower(host), path};
      IsPlain(route) ? to.push_back(route) : void(read.known = false);
    };
    for (const std::string& path : paths) take(path, read.routes);
    for (const std::string& path : without) take(path, read.without);
  }
  return read;
}

// Another proxy got certificates for these hosts from an authority.
void GetCertificates(Draft& draft) {
  const std::vector<HttpRoute> routes = AllRoutes(draft.spec.http, draft.spec.more_routes);
  if (std::ranges::any_of(routes, [](const HttpRoute& route) { return !route.host.empty(); }))
    draft.spec.tls.certificate = kCertificateAuto;
}

// Host:a.b,c.d;PathPrefix:/x of Traefik's first version, as Host(`a.b`)PathPrefix(`/x`). Prefixes to take off are in Strip().
std::string RuleOfFirstVersion(std::string_view text) {
  std::string rule;
  while (!text.empty()) {
    const std::string_view part = TakeUpTo(text, ';');
    const std::size_t colon = std::min(part.find(':'), part.size());
    std::string quoted(part.substr(std::min(part.size(), colon + 1)));
    std::erase(quoted, ' ');
    for (std::size_t at = 0; (at = quoted.find(',', at)) != std::string::npos; at += 3)
      quoted.replace(at, 1, "`,`");
    std::string name(part.substr(0, colon));
    std::erase(name, ' ');
    const std::string arguments = fmt::format("(`{}`)", quoted);
    if (name == "PathPrefixStrip" || name == "PathStrip") {
      rule += "Strip" + arguments;
      name.resize(name.size() - std::string_view("Strip").size());
    }
    // Any other word, such as AddPrefix or ReplacePath, changes what the service gets.
    if (name != "Host" && name != "HostRegexp" && name != "Path" && name != "PathPrefix" && !name.empty())
      rule += '!';
    rule += name + arguments;
  }
  return rule;
}

// How Traefik speaks with a service's replicas. `key` is in small letters.
void ReadBalancerLabel(Draft& draft, const std::string& key, const std::string& value, const Spot& spot) {
  if (!key.starts_with("traefik.") || key.starts_with("traefik.tcp.")) return;
  const std::string word = Lower(value);
  if (key.ends_with(".loadbalancer.server.scheme") || key == "traefik.protocol") {
    if (word == "h2c") draft.spec.http_protocol = HttpProtocol::kH2c;
    if (word == "https")
      draft.reader.Warn(spot,
                        "has no effect: doors connect to replicas without TLS. Use a container port that "
                        "serves plain HTTP");
  }
  const std::size_t sticky = key.find(".loadbalancer.stick");
  if (sticky == std::string::npos) return;
  const std::string rest = key.substr(key.find("stick", sticky));
  if (rest == "sticky.cookie.name" || rest == "stickiness.cookiename") {
    SetStickyCookie(draft, spot, value);
  } else if (word != "false" && draft.spec.sticky.empty()) {
    SetStickyCookie(draft, spot, "");
  }
}

// The routers that take no plain HTTP, by the keys before their settings. That of Traefik's first version is "".
std::set<std::string> SecureRouters(const std::vector<KeyValue>& labels) {
  constexpr std::string_view kRouters = "traefik.http.routers.";
  std::set<std::string> secure;
  for (const KeyValue& label : labels) {
    const std::string key = Lower(label.key), value = label.value.value_or("");
    if ((key == "traefik.frontend.entrypoints" || key == "traefik.frontend.redirect.entrypoint") &&
        AreSecure(value))
      secure.emplace();
    if (!key.starts_with(kRouters)) continue;
    const std::size_t dot = std::min(key.find('.', kRouters.size()), key.size());
    const std::string setting = key.substr(dot);
    if ((setting == ".tls" && Lower(value) != "false") || setting.starts_with(".tls.") ||
        (setting == ".entrypoints" && AreSecure(value)))
      secure.insert(key.substr(0, dot));
  }
  return secure;
}

// What Traefik served only over HTTPS must not be served in clear text. `plain`: what it served in clear text too.
void RequireHttps(Draft& draft, const std::vector<std::pair<Spot, HttpRoute>>& secure,
                  const std::vector<HttpRoute>& plain) {
  const std::vector<HttpRoute> served = AllRoutes(draft.spec.http, draft.spec.more_routes);
  std::string& certificate = draft.spec.tls.certificate;
  for (const auto& [spot, route] : secure) {
    if (certificate.empty() && std::ranges::count(served, route) > 0 && std::ranges::count(plain, route) == 0)
      certificate = SelfSignedSecretOf(draft.project.stack, CertifiedHostsOf(draft.spec));
  }
  for (const auto& [spot, route] : secure) {
    if (std::ranges::count(served, route) > 0 && (route.host.empty() || certificate.empty()))
      draft.reader.Warn(spot, "is served over plain HTTP only, since no label names a tls.certresolver",
                        "plain");
  }
}

// Doors require HTTPS by host, so they would serve a route without a host in clear text.
void CloseSecureRoutesWithoutHost(Reader& reader, const std::vector<std::pair<Spot, HttpRoute>>& routes,
                                  const std::vector<HttpRoute>& plain, std::vector<HttpRoute>& closed) {
  for (const auto& [spot, route] : routes) {
    if (!route.host.empty() || std::ranges::count(plain, route) > 0 || std::ranges::count(closed, route) > 0)
      continue;
    closed.push_back(route);
    reader.Warn(spot,
                "is left out: this route is for HTTPS only, but has no host name to get a certificate for. "
                "Add Host(`NAME`) to the rule, or set the variable that its Host() uses");
  }
}

// Middlewares that it defines still serve other services.
void WarnOfUnreadLabels(Draft& draft, const std::vector<KeyValue>& labels) {
  for (const KeyValue& label : labels) {
    const std::string key = Lower(label.key);
    if (!key.starts_with("traefik.") || key == "traefik.enable" ||
        key.starts_with("traefik.http.middlewares."))
      continue;
    draft.reader.Warn(label.spot,
                      label.key +
                          " has no effect: a service that has x-http, or has no `image`, gets its "
                          "routes and access rules only from x-http",
                      "label " + key);
  }
}

}  // namespace

std::uint16_t PortIn(const std::string& text) {
  const bool number = IsWord(text, "", 5) && text.find_first_not_of("0123456789") == std::string::npos;
  const int port = number ? std::stoi(text) : 0;
  return static_cast<std::uint16_t>(port > 65535 ? 0 : port);
}

void ReadRouteLabels(Draft& draft, const Spot& spot) {
  struct Rule {
    std::string router;
    Spot spot;
    std::string text;
  };
  bool enabled = true, certified = false;
  std::vector<Rule> rules;
  std::map<std::string, std::string> middlewares, entry_points;  // by router
  std::map<std::string, std::string> services;                   // by router
  std::map<std::string, std::uint16_t> ports;                    // by the name of Traefik's service
  std::set<std::string> logged;                                  // routers
  std::uint16_t port = 0;
  const std::vector<KeyValue> labels = draft.reader.KeyValues(spot);
  for (const KeyValue& label : labels) {
    const std::string key = Lower(label.key);
    const std::string value = label.value.value_or("");
    const auto is = [&](std::string_view begin, std::string_view end) {
      return key.starts_with(begin) && key.ends_with(end);
    };
    if (key == "traefik.enable") enabled = value != "false";
    if (is("traefik.http.routers.", ".rule"))
      rules.push_back({key.substr(0, key.rfind('.')), label.spot, value});
    if (is("traefik.http.routers.", ".tls.certresolver")) certified = certified || !value.empty();
    if (is("traefik.http.routers.", ".middlewares")) middlewares[key.substr(0, key.rfind('.'))] = value;
    if (is("traefik.http.routers.", ".entrypoints")) entry_points[key.substr(0, key.rfind('.'))] = value;
    if (is("traefik.", "frontend.rule")) rules.push_back({"", label.spot, RuleOfFirstVersion(value)});
    if (key.starts_with("traefik.frontend.auth.") || key.starts_with("traefik.frontend.whitelist."))
      middlewares[""] = "traefik.frontend.auth";
    if (is("traefik.http.services.", ".loadbalancer.server.port") || key == "traefik.port")
      port = PortIn(value);
    if (is("traefik.http.services.", ".loadbalancer.server.port"))
      ports[std::string(Split(key, '.')[3])] = port;
    if (is("traefik.http.routers.", ".service"))
      services[key.substr(0, key.rfind('.'))] = Lower(value.substr(0, value.find('@')));
    if (is("traefik.http.routers.", ".observability.accesslogs") && Lower(value) == "true")
      logged.insert(key.substr(0, key.rfind(".observability.")));
    draft.labels.emplace_back(label.key, value);
  }
  if (!enabled) return;
  if (!draft.container || draft.x_http) return WarnOfUnreadLabels(draft, labels);
  if (port != 0) draft.spec.container->port = port;
  for (const KeyValue& label : labels)
    ReadBalancerLabel(draft, Lower(label.key), label.value.value_or(""), label.spot);
  WarnOfOtherLabels(draft.reader, labels);
  const std::set<std::string> secure_routers = SecureRouters(labels);
  std::vector<std::pair<Spot, HttpRoute>> routes, secure;
  std::vector<HttpRoute> closed, plain;
  std::vector<std::pair<HttpRoute, std::uint16_t>> route_ports;
  for (const Rule& rule : rules) {
    RuleRead read = ReadRule(rule.text);
    // Traefik passes the addresses that one router leaves out to the next, but a door would refuse them.
    const auto takes_the_rest = [&](const Rule& other) {
      const RuleRead rest = ReadRule(other.text);
      return rest.deny != read.deny && std::ranges::any_of(rest.routes, [&](const HttpRoute& route) {
               return std::ranges::count(read.routes, route.host, &HttpRoute::host) > 0;
             });
    };
    if (!read.deny.empty() && std::ranges::any_of(rules, takes_the_rest)) {
      read.known = false;
      read.deny.clear();
    }
    Passage passage = draft.project.middlewares.PassageOf(middlewares[rule.router]);
    std::ranges::move(Arguments(rule.text, "Strip"), std::back_inserter(passage.strips));
    for (HttpRoute& route : read.routes) {
      const HttpRoute ascii{route.host, InAscii(route.path)};
      if (passage.RuleFor(ascii).strip != passage.RuleFor(route).strip)
        route = ascii;  // as its prefix is written
    }
    passage.rule.access_log = logged.contains(rule.router);
    if (!JoinRules({.from = read.from, .deny = read.deny}, passage.rule) || !WhyNoRule(passage.rule).empty())
      passage.unknown = "ClientIP";
    if (AreForSome(entry_points[rule.router])) passage.unknown = "entry point " + entry_points[rule.router];
    for (const HttpRoute& route : read.routes) {
      if (read.known && passage.unknown.empty() && !AddRule(draft, passage.RuleFor(route)))
        passage.unknown = "another router with the same host and path";
      if (!passage.unknown.empty() || (!read.known && KeepsOut(passage.rule))) closed.push_back(route);
      if (read.known) routes.emplace_back(rule.spot, route);
      if (read.known && passage.unknown.empty()) {
        draft.spec.compress |= passage.compresses;
        const std::uint16_t own = ports[services[rule.router]];
        if (own != 0 || port != 0) route_ports.emplace_back(route, own != 0 ? own : port);
      }
      const bool https_only = passage.to_https || secure_routers.contains(rule.router);
      if (read.known && rule.text.contains("Host(") && !(https_only && route.host.empty()))
        WarnOfIncompleteHost(draft.reader, rule.spot, route.host);
      if (https_only) {
        secure.emplace_back(rule.spot, route);
      } else {
        plain.push_back(route);
      }
    }
    for (const std::string& lost : passage.lost)
      draft.reader.Warn(rule.spot, "is served without the middleware " + lost, "middleware " + lost);
    std::ranges::copy(read.without, std::back_inserter(draft.closed));
    if (!passage.unknown.empty()) {
      draft.reader.Warn(rule.spot,
                        fmt::format("is left out: {} may restrict access in a way that doors do not support; "
                                    "restrict access with the x-http keys `users`, `from` or `ask` instead",
                                    passage.unknown),
                        "guard " + passage.unknown);
    } else if (!read.known) {
      draft.reader.Warn(
          rule.spot,
          "is left out: doors support only Host and PathPrefix; write x-http: {host: NAME, path: /PREFIX}",
          "rule");
    } else if (read.exact) {
      draft.reader.Warn(
          rule.spot,
          "an exact path is treated as a prefix, so this route also matches everything under that path",
          "exact path");
    }
  }
  CloseSecureRoutesWithoutHost(draft.reader, routes, plain, closed);
  // Traefik has a route twice where HTTP leads to HTTPS, and only one of them has the guard.
  for (auto& [at, route] : routes) {
    if (std::ranges::none_of(closed, [&](const HttpRoute& other) { return IsSameRoute(other, route); }))
      AddRoute(draft, at, std::move(route));
  }
  // The port of the last label stays the service's own, if a route leads there.
  std::erase_if(route_ports, [&](const auto& entry) {
    return std::ranges::count(AllRoutes(draft.spec.http, draft.spec.more_routes), entry.first) == 0;
  });
  std::ranges::stable_partition(route_ports, [&](const auto& entry) { return entry.second != port; });
  SetRoutePorts(draft, route_ports);
  std::ranges::move(closed, std::back_inserter(draft.closed));
  std::erase_if(draft.spec.route_rules, [&](const RouteRule& rule) {
    const std::vector<HttpRoute> all = AllRoutes(draft.spec.http, draft.spec.more_routes);
    return std::ranges::find(all, rule.route) == all.end();
  });
  if (certified) GetCertificates(draft);
  RequireHttps(draft, secure, plain);
}

void ReadMiddlewares(Reader& reader, const YamlNode& service, Middlewares& middlewares) {
  for (const YamlEntry& entry : service.map) {
    if (entry.key == "deploy") ReadMiddlewares(reader, *entry.value, middlewares);
    if (entry.key != "labels") continue;
    for (const YamlEntry& label : entry.value->map) {
      if (label.value->kind == YamlNode::Kind::kScalar)
        middlewares.Take(Lower(label.key), reader.Filled(*label.value));
    }
    for (const YamlPtr& label : entry.value->list) {
      const std::string text = reader.Filled(*label);
      const std::size_t equals = std::min(text.find('='), text.size());
      middlewares.Take(Lower(text.substr(0, equals)), text.substr(std::min(equals + 1, text.size())));
    }
  }
}

void ReadRouteVariables(Draft& draft, const Spot& spot) {
  const auto value = [&](const char* name) {
    const auto found = draft.variables.find(name);
    return found == draft.variables.end() ? std::string() : found->second;
  };
  if (draft.spec.http) return;
  const std::string hosts = Lower(value("VIRTUAL_HOST"));
  static const std::vector<std::string> kPrivate{"127.0.0.0/8", "10.0.0.0/8", "172.16.0.0/12",
                                                 "192.168.0.0/16"};
  const bool is_private = value("NETWORK_ACCESS") == "internal";
  for (std::size_t begin = 0; begin < hosts.size();) {
    const std::size_t end = std::min(hosts.find(',', begin), hosts.size());
    const std::string host = hosts.substr(begin, end - begin);
    if (!host.empty() && IsWord(host, ".-", 253)) {
      AddRoute(draft, spot, {host, "/"});
      if (is_private) AddRule(draft, {.route = {host, "/"}, .from = kPrivate});
    }
    begin = end + 1;
  }
  if (!draft.spec.http) return;
  if (!value("LETSENCRYPT_HOST").empty()) GetCertificates(draft);
  if (const std::uint16_t port = PortIn(value("VIRTUAL_PORT")); port != 0) draft.spec.container->port = port;
  draft.reader.Warn(
      spot,
      fmt::format("VIRTUAL_HOST creates a route: requests for {} go to this service, as with nginx-proxy",
                  hosts));
}

}  // namespace hs::compose
