// Names each label of Traefik that doors neither carry over nor can do without.
#include <algorithm>
#include <set>
#include <span>

#include "base/text.h"
#include "wire/compose/draft.h"
#include "wire/compose/shaping.h"

namespace hs::compose {
namespace {

// Keys behind `traefik.`, in lower case. A * is one part of a key, and a last ** all further parts, if any.
constexpr std::string_view kCarriedLabels[] = {"enable",
                                               "port",
                                               "protocol",
                                               "frontend.rule",
                                               "*.frontend.rule",
                                               "frontend.entrypoints",
                                               "frontend.redirect.entrypoint",
                                               "frontend.auth.**",
                                               "frontend.whitelist.**",
                                               "backend.loadbalancer.stickiness",
                                               "backend.loadbalancer.stickiness.cookiename",
                                               "backend.loadbalancer.sticky",
                                               "http.routers.*.rule",
                                               "http.routers.*.entrypoints",
                                               "http.routers.*.middlewares",
                                               "http.routers.*.tls",
                                               "http.routers.*.tls.certresolver",
                                               "http.services.*.loadbalancer.server.port",
                                               "http.services.*.loadbalancer.server.scheme",
                                               "http.services.*.loadbalancer.sticky",
                                               "http.services.*.loadbalancer.sticky.cookie",
                                               "http.services.*.loadbalancer.sticky.cookie.name"};
// Behind `traefik.http.middlewares.NAME.`, beside those of shaping.h. A guard that doors lack closes its route, with a warning.
constexpr std::string_view kCarriedMiddlewares[] = {"basicauth.users",
                                                    "basicauth.headerfield",
                                                    "basicauth.usersfile",
                                                    "digestauth.**",
                                                    "plugin.**",
                                                    "ipallowlist.sourcerange",
                                                    "ipwhitelist.sourcerange",
                                                    "forwardauth.address",
                                                    "forwardauth.authresponseheaders",
                                                    "stripprefix.prefixes",
                                                    "chain.middlewares",
                                                    "compress",
                                                    "redirectscheme.scheme"};
// They tell Traefik where to find a service, or ask for what doors do in any case.
constexpr std::string_view kHarmlessLabels[] = {"docker.network",
                                                "docker.lbswarm",
                                                "docker.allownonrunning",
                                                "swarm.network",
                                                "swarm.lbswarm",
                                                "constraint-label",
                                                "tags",
                                                "backend",
                                                "http.routers.*.service",
                                                "http.routers.*.rulesyntax",
                                                "http.routers.*.observability.**",
                                                "http.services.*.loadbalancer.sticky.cookie.secure",
                                                "http.services.*.loadbalancer.sticky.cookie.httponly",
                                                "http.services.*.loadbalancer.responseforwarding.**"};
constexpr std::string_view kHarmlessMiddlewares[] = {"basicauth.realm",
                                                     "basicauth.removeheader",
                                                     "forwardauth.trustforwardheader",
                                                     "redirectscheme.permanent",
                                                     "retry.**",
                                                     "contenttype.**",
                                                     "buffering.memrequestbodybytes",
                                                     "buffering.memresponsebodybytes"};

bool FitsLabelPattern(std::string_view key, std::string_view pattern) {
  while (!pattern.empty()) {
    const std::string_view wanted = TakeUpTo(pattern, '.');
    if (wanted == "**") return true;
    const std::string_view part = TakeUpTo(key, '.');
    if (part.empty() || (wanted != "*" && wanted != part)) return false;
  }
  return key.empty();
}

bool FitsAnyLabel(std::string_view key, std::span<const std::string_view> patterns) {
  return std::ranges::any_of(patterns,
                             [&](std::string_view pattern) { return FitsLabelPattern(key, pattern); });
}

bool IsCarriedOrHarmless(std::string_view key, const std::string& value) {
  constexpr std::string_view kMiddleware = "http.middlewares.";
  if (key.ends_with(".passhostheader")) return Lower(value) == "true";
  if (!key.starts_with(kMiddleware))
    return FitsAnyLabel(key, kCarriedLabels) || FitsAnyLabel(key, kHarmlessLabels);
  key.remove_prefix(kMiddleware.size());
  TakeUpTo(key, '.');
  if (key == "errors.status") return value == "401";
  if (key == "errors.query" || key == "errors.service") return true;  // errors.status speaks for them
  return IsShapingSetting(key) || FitsAnyLabel(key, kCarriedMiddlewares) ||
         FitsAnyLabel(key, kHarmlessMiddlewares);
}

// Traefik gives a router without a rule the default rule of its own configuration, which is not known here.
void WarnOfRoutersWithoutRule(Reader& reader, const std::vector<KeyValue>& labels) {
  std::set<std::string> settled;
  for (const char* pattern : {"traefik.http.routers.*.rule", "traefik.http.routers.*.*.**"}) {
    for (const KeyValue& label : labels) {
      const std::string key = Lower(label.key);
      if (!FitsLabelPattern(key, pattern)) continue;
      const std::string router(Split(key, '.')[3]);
      if (!settled.insert(router).second || key.ends_with(".rule")) continue;
      reader.Warn(label.spot,
                  "the router " + router + " has no rule, so no route is created: add the rule Host(`NAME`)",
                  "router " + router);
    }
  }
}

}  // namespace

void WarnOfOtherLabels(Reader& reader, const std::vector<KeyValue>& labels) {
  constexpr std::string_view kTraefik = "traefik.";
  WarnOfRoutersWithoutRule(reader, labels);
  for (const KeyValue& label : labels) {
    const std::string key = Lower(label.key);
    if (!key.starts_with(kTraefik)) continue;
    if (IsCarriedOrHarmless(std::string_view(key).substr(kTraefik.size()), label.value.value_or("")))
      continue;
    const bool is_port = key.starts_with("traefik.tcp.") || key.starts_with("traefik.udp.");
    reader.Warn(label.spot,
                label.key + " has no effect: " +
                    (is_port ? "publish the port with `ports`" : "doors have no such setting"),
                "label " + key);
  }
}

}  // namespace hs::compose
