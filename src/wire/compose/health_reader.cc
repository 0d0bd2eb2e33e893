// `healthcheck`, as Compose has it, and `x-health`.
#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text.h"
#include "core/model/hosts.h"
#include "wire/compose/draft.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

class HealthReader {
 public:
  explicit HealthReader(Draft& draft) : draft_(draft), reader_(draft.reader), health_(draft.spec.health) {}

  void HealthCheckKey(const Spot& spot) {
    if (!OneHealth(spot)) return;
    bool disabled = false;
    // 0 is the default in Compose.
    const Duration shortest = draft_.container ? 0ms : 100ms;
    const int fewest = draft_.container ? 0 : 1;
    if (draft_.container) health_ = {.kind = HealthKind::kNone, .interval = 0s, .timeout = 0s, .retries = 0};
    const Reader::Handler handlers[] = {
        {"test",
         [&](const Spot& at) {
           said_ = true;
           Test(at);
         }},
        {"disable", [&](const Spot& at) { disabled = reader_.Bool(at).value_or(false); }},
        {"interval",
         [&](const Spot& at) { Set(reader_.TakeDuration(at, shortest, kDay), health_.interval); }},
        {"timeout",
         [&](const Spot& at) {
           Set(reader_.TakeDuration(at, std::min<Duration>(shortest, 1ms), kDay), health_.timeout);
         }},
        {"start_period",
         [&](const Spot& at) { Set(reader_.TakeDuration(at, 0s, kDay), health_.start_period); }},
        {"start_interval", [&](const Spot& at) { reader_.TakeDuration(at, 0s, kDay); }},  // 100 ms here
        {"retries", [&](const Spot& at) { Set(reader_.Integer(at, fewest, 1000), health_.retries); }},
    };
    reader_.Keys(spot, handlers);
    if (draft_.container) FillDefaults();
    if (disabled) health_.kind = HealthKind::kNone;
    draft_.image.health_given = said_ || disabled;
    if (!said_ && !disabled && !draft_.container && spot.node->kind == YamlNode::Kind::kMap)
      reader_.Problem(spot, "has no test; give one, or use x-health");
  }

  void XHealth(const Spot& spot) {
    if (!OneHealth(spot)) return;
    draft_.image.health_given = true;
    health_ = {};  // an image's own checks have other times
    int kinds = 0;
    const Reader::Handler handlers[] = {
        {"http",
         [&](const Spot& at) {
           ++kinds;
           health_.kind = HealthKind::kHttp;
           if (auto path = UrlPath(reader_, at)) health_.path = std::move(*path);
         }},
        {"host", [&](const Spot& at) { Host(at); }},
        {"tcp",
         [&](const Spot& at) {
           const auto wanted = reader_.Bool(at);
           if (wanted && !*wanted) reader_.Problem(at, "must be true, or left out");
           ++kinds;
           health_.kind = HealthKind::kTcp;
         }},
        {"interval", [&](const Spot& at) { Set(reader_.TakeDuration(at, 100ms, kDay), health_.interval); }},
        {"timeout", [&](const Spot& at) { Set(reader_.TakeDuration(at, 1ms, kDay), health_.timeout); }},
        {"start_period",
         [&](const Spot& at) { Set(reader_.TakeDuration(at, 0s, kDay), health_.start_period); }},
        {"retries", [&](const Spot& at) { Set(reader_.Integer(at, 1, 1000), health_.retries); }},
    };
    reader_.Keys(spot, handlers);
    if (kinds != 1 && spot.node->kind == YamlNode::Kind::kMap)
      reader_.Problem(spot, "needs either `http: /path` or `tcp: true`");
    if (health_.kind == HealthKind::kTcp && (draft_.health_host || !health_.host.empty()))
      reader_.Problem(spot, "has `host`, which needs `http: /path`");
  }

 private:
  // true, or a name.
  void Host(const Spot& spot) {
    const std::string text = Lower(reader_.NonEmpty(spot).value_or("false"));
    if (text == "true" || text == "yes" || text == "on") {
      draft_.health_host = spot;
    } else if (!IsWord(text, ".-_:", 260)) {
      reader_.Problem(spot, "must be a host name, or true for the host of the service's route");
    } else if (text != "false" && text != "no" && text != "off") {
      health_.host = text;
    }
  }

  void FillDefaults() {
    if (health_.interval == 0s) health_.interval = 30s;
    if (health_.timeout == 0s) health_.timeout = 30s;
    if (health_.retries == 0) health_.retries = 3;
    health_.interval = std::max<Duration>(health_.interval, 100ms);
  }

  bool OneHealth(const Spot& spot) {
    if (draft_.health) {
      reader_.Problem(spot, "the health check is defined twice, here and at " + draft_.health->path);
      return false;
    }
    draft_.health = spot;
    return true;
  }

  // A string is for the shell; a list begins with CMD, CMD-SHELL or NONE.
  void Test(const Spot& spot) {
    const auto shell = [&](std::string line) {
      health_.kind = HealthKind::kCommand;
      health_.command = {"/bin/sh", "-c", std::move(line)};
    };
    if (spot.node->kind != YamlNode::Kind::kList) {
      auto text = reader_.NonEmpty(spot);
      if (text) shell(std::move(*text));
      return;
    }
    auto words = draft_.container ? reader_.Words(spot) : reader_.Program(spot);
    if (!words) return;
    if (words->empty()) {  // the image's own
      said_ = false;
      return;
    }
    const std::string first = words->front();
    words->erase(words->begin());
    if (first == "NONE" && words->empty()) {
      health_.kind = HealthKind::kNone;
    } else if (first == "CMD" && !words->empty()) {
      health_.kind = HealthKind::kCommand;
      health_.command = std::move(*words);
    } else if (first == "CMD-SHELL" && (words->size() == 1 || (draft_.container && !words->empty()))) {
      if (words->size() > 1)
        reader_.Warn(spot,
                     "the arguments are joined into one shell command: CMD-SHELL takes one string; [CMD, "
                     "program, ...] takes separate arguments");
      shell(fmt::format("{}", fmt::join(*words, " ")));
    } else if (draft_.container && first != "CMD" && first != "CMD-SHELL" && first != "NONE") {
      reader_.Warn(
          spot,
          fmt::format("runs {} as a program, since the list begins with neither CMD nor CMD-SHELL", first));
      health_.kind = HealthKind::kCommand;
      words->insert(words->begin(), first);
      health_.command = std::move(*words);
    } else {
      reader_.Problem(spot, "must be text, [CMD, program, ...], [CMD-SHELL, text] or [NONE]");
    }
  }

  Draft& draft_;
  Reader& reader_;
  HealthCheck& health_;
  bool said_ = false;  // there is a test
};

}  // namespace

void FinishHealth(Draft& draft) {
  if (!draft.health_host) return;
  for (const HttpRoute& route : AllRoutes(draft.spec.http, draft.spec.more_routes)) {
    const auto redirects = [&](const RouteRule& rule) {
      return rule.route == route && !rule.redirect.empty();
    };
    if (route.host.empty() || IsWildcard(route.host) ||
        std::ranges::any_of(draft.spec.route_rules, redirects))
      continue;
    draft.spec.health.host = route.host;
    return;
  }
  draft.reader.Problem(*draft.health_host,
                       "is true, but no route of the service has a host without *: give the name instead");
}

KeyTable HealthKeys(Draft& draft) {
  return {{"healthcheck", [&draft](const Spot& at) { HealthReader(draft).HealthCheckKey(at); }},
          {"x-health", [&draft](const Spot& at) { HealthReader(draft).XHealth(at); }}};
}

std::optional<std::string> UrlPath(Reader& reader, const Spot& spot) {
  auto path = reader.NonEmpty(spot);
  if (!path) return std::nullopt;
  if (!path->starts_with('/') || !IsLine(*path, 4096) || path->find(' ') != std::string::npos) {
    reader.Problem(spot, "must be a path that begins with / and has no spaces");
    return std::nullopt;
  }
  return path;
}

}  // namespace hs::compose
