// `x-http`: which requests lead to a service, who may send them, and their certificate.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <sstream>

#include "base/text.h"
#include "core/model/hosts.h"
#include "core/model/route_rules.h"
#include "core/model/self_signed.h"
#include "wire/compose/draft.h"
#include "wire/compose/shaping.h"
#include "wire/compose/url_text.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr Duration kHstsMax = 2 * 365 * 24h;

class RouteReader {
 public:
  explicit RouteReader(Draft& draft) : draft_(draft), reader_(draft.reader), spec_(draft.spec) {}

  // One route, or a list of them. Of a list, `compress`, `protocol`, `sticky` and `tls` count wherever they are.
  void Read(const Spot& spot) {
    spec_.http.reset();
    spec_.more_routes.clear();
    spec_.route_rules.clear();
    spec_.http_protocol = HttpProtocol::kHttp1;
    spec_.sticky.clear();
    spec_.compress = false;
    if (IsSelfSigned(spec_.tls)) spec_.tls = {};
    draft_.x_http = true;
    if (spot.node->kind == YamlNode::Kind::kList) {
      for (const Spot& entry : reader_.List(spot)) Route(entry);
    } else {
      Route(spot);
    }
    if (!spec_.http) spec_.http.emplace();
    SetRoutePorts(draft_, ports_);
    draft_.http = spot;
    if (tls_) Tls(*tls_, spec_.http->host);
  }

 private:
  void Route(const Spot& spot) {
    std::vector<std::string> hosts;
    std::string page;
    std::uint16_t port = 0;
    RouteRule rule;
    KeyTable handlers = {
        {"host",
         [&](const Spot& at) {
           for (std::string& host : reader_.Texts(at)) {
             if (InAscii(host) != host)
               return reader_.Problem(
                   at,
                   fmt::format(
                       "is not an ASCII host name: use its Punycode form (xn--...), which `idn2 {}` prints",
                       host));
             const std::string name = host.substr(IsWildcard(host) ? 2 : 0);
             if (name.contains('*'))
               return reader_.Problem(
                   at, "may contain * only as the whole first part of the host name, as in *.example.com");
             if (name.empty() || !IsWord(name, ".-", 253)) return reader_.Problem(at, "is not a host's name");
             WarnOfIncompleteHost(reader_, at, host);
             hosts.push_back(Lower(std::move(host)));
           }
           if (hosts.empty()) WarnOfIncompleteHost(reader_, at, "");
         }},
        {"path", [&](const Spot& at) { Path(at, rule.route.path); }},
        {"users", [&](const Spot& at) { Users(at, rule.users); }},
        {"from", [&](const Spot& at) { From(at, rule.from); }},
        {"deny", [&](const Spot& at) { rule.deny = reader_.Texts(at); }},
        {"access_log", [&](const Spot& at) { Set(reader_.Bool(at), rule.access_log); }},
        {"error_page", [&](const Spot& at) { ErrorPage(at, rule.error_page); }},
        {"compress", [&](const Spot& at) { Compress(at); }},
        {"strip", [&](const Spot& at) { Set(UrlPath(reader_, at), rule.strip); }},
        {"ask", [&](const Spot& at) { Set(reader_.NonEmpty(at), rule.ask); }},
        {"ask_headers", [&](const Spot& at) { rule.ask_headers = reader_.Texts(at); }},
        {"ask_page", [&](const Spot& at) { Set(reader_.NonEmpty(at), page); }},
        {"redirect", [&](const Spot& at) { Redirect(at, rule); }},
        {"timeout", [&](const Spot& at) { Set(reader_.TakeDuration(at, 1s, kRouteSpanMax), rule.timeout); }},
        {"rate_limit", [&](const Spot& at) { Rate(at, rule.rate_limit); }},
        {"headers",
         [&](const Spot& at) {
           for (const KeyValue& header : reader_.KeyValues(at, ":="))
             SetHeader(header.key, Trim(header.value.value_or("")), rule);
         }},
        {"tls", [&](const Spot& at) { tls_ = at; }},
        {"protocol", [&](const Spot& at) { Protocol(at); }},
        {"sticky", [&](const Spot& at) { Sticky(at); }},
    };
    if (draft_.container)
      handlers.push_back({"port", [&](const Spot& at) { Set(reader_.Integer(at, 1, 65535), port); }});
    reader_.Keys(spot, handlers);
    while (rule.strip.ends_with('/')) rule.strip.pop_back();
    while (rule.redirect.ends_with('/')) rule.redirect.pop_back();  // the path follows, and begins with one
    if (!page.empty() && rule.ask.empty())
      return reader_.Problem(spot, "has ask_page without ask: add `ask`, or remove `ask_page`");
    rule.ask = UrlInAscii(rule.ask);
    rule.redirect = UrlInAscii(rule.redirect);
    if (!page.empty()) rule.ask += "#" + UrlInAscii(page);
    if (InAscii(rule.strip) != rule.strip || !rule.route.path.starts_with(rule.strip)) {
      rule.strip = InAscii(rule.strip);
      rule.route.path = InAscii(rule.route.path);
    }
    if (const std::string why = WhyNoRule(rule); !why.empty()) return reader_.Problem(spot, why);
    const auto has_other_page = [&](const RouteRule& other) {
      return !other.error_page.empty() && other.error_page != rule.error_page;
    };
    if (!rule.error_page.empty() && std::ranges::any_of(spec_.route_rules, has_other_page))
      return reader_.Problem(
          spot, "has another error_page than an earlier route, but one page serves the whole service");
    if (hosts.empty()) hosts.emplace_back();
    for (std::string& host : hosts) {
      rule.route.host = std::move(host);
      AddRoute(draft_, spot, rule.route);
      if (port != 0) ports_.emplace_back(rule.route, port);
      if (!AddRule(draft_, rule))
        reader_.Problem(spot, "has the same host and path as another route, but different rules");
    }
  }

  void Path(const Spot& spot, std::string& path) {
    Set(UrlPath(reader_, spot), path);
    if (path == "/" && spot.node->text.starts_with("/$"))
      reader_.Warn(spot,
                   "uses a variable that is empty, so this route answers for every path. Set the variable",
                   spot.path);
  }

  void From(const Spot& spot, std::vector<std::string>& from) {
    from = reader_.Texts(spot);
    if (from.empty())
      reader_.Warn(spot,
                   "is empty, so this route is open to every address. List the allowed addresses, or set the "
                   "variable that supplies them",
                   spot.path);
  }

  void Compress(const Spot& spot) {
    const std::optional<bool> wanted = reader_.Bool(spot);
    if (wanted && compress_ && wanted != compress_)
      return reader_.Problem(spot, "differs from that of another route, but applies to the whole service");
    compress_ = wanted;
    spec_.compress = wanted.value_or(false);
  }

  // A file, or a mapping with the page itself.
  void ErrorPage(const Spot& spot, std::string& page) {
    if (spot.node->kind == YamlNode::Kind::kMap) {
      const Reader::Handler handlers[] = {
          {"content", [&](const Spot& at) { Set(reader_.NonEmpty(at), page); }}};
      reader_.Keys(spot, handlers);
      if (page.empty()) reader_.Problem(spot, "needs `content`, or must be the path of a file");
      return;
    }
    const std::optional<std::string> written = reader_.NonEmpty(spot);
    if (!written) return;
    const std::string path = reader_.PathAt(spot, *written);
    auto text = reader_.ReadFile(path);
    if (!text) return reader_.Problem(spot, fmt::format("the file {} {}", path, text.error().message));
    if (text->empty() || !IsText(*text, text->size()))
      return reader_.Problem(spot, fmt::format("the file {} is empty, or is not written in UTF-8", path));
    page = *std::move(text);
  }

  // A URL, or a mapping with a pattern.
  void Redirect(const Spot& spot, RouteRule& rule) {
    if (spot.node->kind != YamlNode::Kind::kMap) return Set(reader_.NonEmpty(spot), rule.redirect);
    PatternRedirect& redirect = rule.pattern_redirect;
    const Reader::Handler handlers[] = {
        {"match", [&](const Spot& at) { Set(reader_.NonEmpty(at), redirect.match); }},
        {"to", [&](const Spot& at) { redirect.to = WithPlainGroups(reader_.NonEmpty(at).value_or("")); }},
        {"permanent", [&](const Spot& at) { Set(reader_.Bool(at), redirect.permanent); }}};
    reader_.Keys(spot, handlers);
    if (redirect.match.empty() && redirect.to.empty()) reader_.Problem(spot, "needs `match` and `to`");
  }

  void Rate(const Spot& spot, RateLimit& limit) {
    limit.period = 1s;
    const Reader::Handler handlers[] = {
        {"requests", [&](const Spot& at) { Set(reader_.Integer(at, 1, kRateMax), limit.requests); }},
        {"period", [&](const Spot& at) { Set(reader_.TakeDuration(at, 1ms, kRouteSpanMax), limit.period); }}};
    reader_.Keys(spot, handlers);
  }

  void Protocol(const Spot& spot) {
    const std::string word = Lower(reader_.Text(spot).value_or("http"));
    if (word != "http" && word != "h2c") return reader_.Problem(spot, "must be http, or h2c for gRPC");
    spec_.http_protocol = word == "h2c" ? HttpProtocol::kH2c : HttpProtocol::kHttp1;
  }

  // true, or a mapping with the cookie's name.
  void Sticky(const Spot& spot) {
    if (spot.node->kind != YamlNode::Kind::kMap) {
      if (reader_.Bool(spot).value_or(false)) SetStickyCookie(draft_, spot, "");
      return;
    }
    SetStickyCookie(draft_, spot, "");
    const Reader::Handler handlers[] = {
        {"cookie", [&](const Spot& at) { SetStickyCookie(draft_, at, reader_.NonEmpty(at).value_or("")); }}};
    reader_.Keys(spot, handlers);
  }

  // NAME:HASH, or a file of such lines.
  void Users(const Spot& spot, std::vector<std::string>& users) {
    for (std::string& text : reader_.Texts(spot)) {
      if (text.find(':') != std::string::npos) {
        // The node puts the deployed hash in the place of (hidden), or refuses the stack.
        if (const std::string why = WhyNoUser(text); !why.empty() && !text.ends_with(":(hidden)"))
          return reader_.Problem(spot, why + "; in a compose file each $ of the hash must be written as $$");
        users.push_back(std::move(text));
        continue;
      }
      const std::string path = reader_.PathAt(spot, text);
      const auto lines = reader_.ReadFile(path);
      if (!lines)
        return reader_.Problem(spot, fmt::format("the file {} {}; each entry of `users` must be NAME:HASH or "
                                                 "the path of a file with such lines",
                                                 path, lines.error().message));
      constexpr std::string_view kMark = "\xef\xbb\xbf";  // with which some editors begin a file
      std::istringstream rows(lines->starts_with(kMark) ? lines->substr(kMark.size()) : *lines);
      for (std::string line; std::getline(rows, line);) {
        while (!line.empty() && (line.back() == '\r' || line.back() == ' ')) line.pop_back();
        if (line.empty() || line.starts_with('#')) continue;
        if (!IsLine(line, line.size())) return reader_.Problem(spot, path + " is not written in UTF-8");
        if (const std::string why = WhyNoUser(line); !why.empty())
          return reader_.Problem(spot, fmt::format("{}: {} {}", path, line.substr(0, line.find(':')), why));
        users.push_back(std::move(line));
      }
    }
    if (users.empty()) reader_.Problem(spot, "names nobody");
  }

  void SetPath(const Spot& at, std::string& path) {
    if (const auto text = reader_.NonEmpty(at)) path = reader_.DirectoryAt(at, *text);
  }

  // auto; or a mapping with where the certificate comes from.
  void Tls(const Spot& spot, const std::string& host) {
    RouteTls& tls = spec_.tls;
    std::string certificate, key;
    if (spot.node->kind == YamlNode::Kind::kMap) {
      const Reader::Handler handlers[] = {
          {"auto",
           [&](const Spot& at) {
             if (reader_.Bool(at).value_or(false)) tls.certificate = kCertificateAuto;
           }},
          {"cert", [&](const Spot& at) { SetPath(at, certificate); }},
          {"key", [&](const Spot& at) { SetPath(at, key); }},
          {"secret", [&](const Spot& at) { Set(reader_.NonEmpty(at), tls.certificate); }},
          {"dns", [&](const Spot& at) { tls.dns = Lower(reader_.NonEmpty(at).value_or("")); }},
          {"keys", [&](const Spot& at) { Set(reader_.NonEmpty(at), tls.dns_keys); }},
          {"hsts",
           [&](const Spot& at) {
             if (const auto span = reader_.TakeDuration(at, 0s, kHstsMax))
               tls.hsts_seconds = static_cast<std::uint32_t>(ToMs(*span) / 1000);
           }},
      };
      reader_.Keys(spot, handlers);
    } else if (const auto word = reader_.Text(spot); word && *word == "auto") {
      tls.certificate = kCertificateAuto;
    } else {
      reader_.Problem(spot, "must be auto, or a mapping with cert and key");
    }
    if (!certificate.empty()) {
      tls.certificate = draft_.project.stack + "_" + draft_.name + "_tls";
      draft_.secrets.push_back({.name = tls.certificate,
                                .path = certificate,
                                .text = {},
                                .place = reader_.Place(spot),
                                .key_path = key,
                                .host = host});
    } else if (tls.certificate.empty()) {
      reader_.Problem(spot, "specifies no certificate: write auto: true, or cert and key");
    }
    if (host.empty()) reader_.Problem(spot, "needs x-http.host: certificates are issued for host names");
    CheckDns(spot);
  }

  void CheckDns(const Spot& spot) {
    const RouteTls& tls = spec_.tls;
    const bool automatic = tls.certificate == kCertificateAuto;
    const auto routes = AllRoutes(spec_.http, spec_.more_routes);
    if (tls.dns.empty()) {
      if (!tls.dns_keys.empty())
        reader_.Problem(spot, "has keys without dns: add `dns: PROVIDER`, or remove `keys`");
      if (automatic && std::ranges::any_of(routes, IsWildcard, &HttpRoute::host))
        reader_.Problem(spot, "needs dns: PROVIDER, since wildcard certificates require a DNS challenge");
    } else if (!automatic) {
      reader_.Problem(spot,
                      "has dns without auto: true; add `auto: true` to get a certificate by a DNS challenge, "
                      "or remove `dns`");
    } else if (!IsWord(tls.dns, "-", 63) || tls.dns.starts_with('-') || tls.dns == "manual") {
      reader_.Problem(spot, "dns must name a provider with an API, as `lego dnshelp` lists them");
    }
  }

  Draft& draft_;
  Reader& reader_;
  ServiceSpec& spec_;
  std::optional<Spot> tls_;
  std::optional<bool> compress_;
  std::vector<std::pair<HttpRoute, std::uint16_t>> ports_;
};

}  // namespace

void AddRoute(Draft& draft, const Spot& spot, HttpRoute route) {
  ServiceSpec& spec = draft.spec;
  if (!spec.http) {
    spec.http = std::move(route);
    draft.http = spot;
  } else if (*spec.http != route && std::ranges::find(spec.more_routes, route) == spec.more_routes.end()) {
    spec.more_routes.push_back(std::move(route));
    std::ranges::sort(spec.more_routes);
  }
}

void SetRoutePorts(Draft& draft, const std::vector<std::pair<HttpRoute, std::uint16_t>>& ports) {
  if (ports.empty()) return;
  draft.spec.container->port = ports.back().second;
  std::map<HttpRoute, std::uint16_t> last;
  for (const auto& [route, port] : ports) last[route] = port;
  for (const auto& [route, port] : last) {
    if (port != ports.back().second) AddRule(draft, {.route = route, .port = port});
  }
}

void SetStickyCookie(Draft& draft, const Spot& spot, const std::string& name) {
  if (!name.empty() && !IsWord(name, "._-", 200)) {
    const std::string why = "is not a cookie's name: use letters, digits, '.', '_' and '-'";
    if (draft.x_http) return draft.reader.Problem(spot, why);
    draft.reader.Warn(spot, why + ". The default name is used");
    return SetStickyCookie(draft, spot, "");
  }
  draft.spec.sticky = name.empty() ? fmt::format("homeostat_{}_{}", draft.project.stack, draft.name) : name;
}

bool AddRule(Draft& draft, RouteRule rule) {
  if (rule == RouteRule{.route = rule.route}) return true;
  auto& rules = draft.spec.route_rules;
  const auto same = std::ranges::find_if(
      rules, [&](const RouteRule& other) { return IsSameRoute(other.route, rule.route); });
  if (same != rules.end()) return JoinRules(rule, *same);
  rules.insert(std::ranges::lower_bound(rules, rule.route, {}, &RouteRule::route), std::move(rule));
  return true;
}

void CloseRoutes(std::vector<Draft>& drafts) {
  const auto routes = [](const Draft& draft) { return AllRoutes(draft.spec.http, draft.spec.more_routes); };
  const auto is_taken = [&](const HttpRoute& route) {
    return std::ranges::any_of(drafts, [&](const Draft& draft) {
      return std::ranges::any_of(routes(draft),
                                 [&](const HttpRoute& other) { return IsSameRoute(other, route); });
    });
  };
  for (Draft& draft : drafts) {
    for (const HttpRoute& closed : draft.closed) {
      for (const HttpRoute& open : routes(draft)) {
        const HttpRoute route{closed.host.empty() ? open.host : closed.host, closed.path};
        if (!IsWithin(route, open) || is_taken(route)) continue;
        AddRoute(draft, *draft.http, route);
        AddRule(draft, ClosedRoute(route));
      }
    }
  }
}

void GiveAskedPorts(std::vector<Draft>& drafts) {
  constexpr std::string_view kScheme = "http://";
  for (const Draft& asker : drafts) {
    for (const RouteRule& rule : asker.spec.route_rules) {
      if (!rule.ask.starts_with(kScheme)) continue;
      const std::string place =
          rule.ask.substr(kScheme.size(), rule.ask.find_first_of("/?#", kScheme.size()) - kScheme.size());
      const std::size_t colon = place.find(':');
      const auto asked = std::ranges::find(drafts, place.substr(0, colon), &Draft::name);
      if (colon == std::string::npos || asked == drafts.end() || !asked->spec.container) continue;
      if (asked->spec.container->port == 0) asked->spec.container->port = PortIn(place.substr(colon + 1));
    }
  }
}

void WarnOfOpenPorts(Draft& draft) {
  if (std::ranges::none_of(draft.spec.route_rules,
                           [](const RouteRule& rule) { return KeepsOut(rule) && !IsClosed(rule); }))
    return;
  const std::uint16_t served = draft.spec.container ? draft.spec.container->port : 0;
  for (const auto& [port, spot] : draft.ports) {
    const bool is_the_doors = port.port == 80 || port.port == 443;
    if (port.udp || is_the_doors ||
        (served != 0 && port.target != served &&
         std::ranges::count(draft.spec.route_rules, port.target, &RouteRule::port) == 0))
      continue;
    draft.reader.Warn(spot, fmt::format("port {} is open to everybody: direct connections to a published "
                                        "port bypass the route's access rules. Remove the port from `ports`",
                                        port.port));
  }
}

void NameSelfSignedSecret(Draft& draft) {
  if (!IsSelfSigned(draft.spec.tls)) return;
  const std::set<std::string> hosts = CertifiedHostsOf(draft.spec);
  draft.spec.tls.certificate = hosts.empty() ? "" : SelfSignedSecretOf(draft.project.stack, hosts);
  if (hosts.empty()) return;
  draft.reader.Warn(
      *draft.http,
      fmt::format("is served only over HTTPS, with a self-signed certificate for {}. For a certificate that "
                  "browsers trust, add tls.certresolver to the router, or write x-http with tls",
                  fmt::join(hosts, ", ")));
}

void WarnOfIncompleteHost(Reader& reader, const Spot& spot, const std::string& host) {
  if (host.empty()) {
    reader.Warn(spot,
                "the host is empty, so this route answers for every host. Set the variable that supplies the "
                "host, or write ${NAME:?} to require it",
                spot.path);
  } else if (host.starts_with('.') || host.ends_with('.') || host.contains("..") || host.starts_with('-') ||
             host.contains("-.")) {
    reader.Warn(spot, fmt::format("the host \"{}\" looks incomplete, and only requests for exactly that name "
                                  "reach this route. Check its variables",
                                  host));
  }
}

void ReadHttp(Draft& draft, const Spot& spot) { RouteReader(draft).Read(spot); }

}  // namespace hs::compose
