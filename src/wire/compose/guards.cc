#include "wire/compose/guards.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "base/text.h"
#include "core/model/route_rules.h"
#include "wire/compose/url_text.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr int kChainsMax = 8;

// In names of middlewares that change a request or its answer, or slow it down.
constexpr std::array<std::string_view, 14> kHarmless = {
    "redirect", "header", "compress", "strip", "prefix", "ratelimit", "rate-limit",
    "retry",    "buffer", "gzip",     "cors",  "hsts",   "https",     "rewrite"};

// In names of those that also let only some requests through, such as https-auth.
constexpr std::array<std::string_view, 13> kSelective = {"auth",     "login",    "sso", "oidc", "ldap",
                                                         "allow",    "white",    "vpn", "lan",  "private",
                                                         "internal", "restrict", "-ip"};

bool SaysSelective(std::string_view name) {
  return std::ranges::any_of(
      kSelective, [&](std::string_view word) { return name.find(word) != std::string_view::npos; });
}

bool SaysHarmless(std::string_view name) {
  return !SaysSelective(name) && std::ranges::any_of(kHarmless, [&](std::string_view word) {
    return name.find(word) != std::string_view::npos;
  });
}

// A list of a middleware, unless another one before has set the same: both would have to let a request through.
bool SetOnce(std::string_view list, std::vector<std::string>& to) {
  if (!to.empty()) return false;
  to = SplitList(list, ',', " \t");
  return !to.empty();
}

}  // namespace

bool AreSecure(std::string_view entry_points) {
  const std::vector<std::string> names = SplitList(entry_points, ',', " \t");
  return !names.empty() && std::ranges::all_of(names, [](const std::string& written) {
    std::string name = Lower(written);
    std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
    return std::ranges::count(kSecureEntries, name) > 0;
  });
}

bool AreForSome(std::string_view entry_points) {
  const std::vector<std::string> names = SplitList(entry_points, ',', " \t");
  return !names.empty() && std::ranges::all_of(names, [](const std::string& name) {
    return SaysSelective(Lower(name)) || name.find("local") != std::string::npos;
  });
}

RouteRule Passage::RuleFor(const HttpRoute& route) const {
  RouteRule own = rule;
  own.route = route;
  for (std::string strip : strips) {
    while (strip.ends_with('/')) strip.pop_back();
    strip = InAscii(strip);
    if (strip.size() > own.strip.size() && (route.path + "/").starts_with(strip + "/")) own.strip = strip;
  }
  return own;
}

void Middlewares::Take(std::string_view key, std::string_view value) {
  constexpr std::string_view kBegin = "traefik.http.middlewares.";
  if (!key.starts_with(kBegin)) return;
  key.remove_prefix(kBegin.size());
  const std::size_t dot = std::min(key.find('.'), key.size());
  known_[std::string(key.substr(0, dot))][std::string(key.substr(std::min(dot + 1, key.size())))] = value;
}

// Whether doors can do all that it does to keep requests out.
bool Middlewares::AddOne(const Settings& settings, Passage& passage) {
  RouteRule& rule = passage.rule;
  const auto has = [&](std::string_view kind) {
    const auto at = settings.lower_bound(kind);
    return at != settings.end() && at->first.starts_with(kind);
  };
  const auto value = [&](std::string_view key) {
    const auto at = settings.find(key);
    return at == settings.end() ? std::string_view() : std::string_view(at->second);
  };
  if (has("digestauth") || has("plugin") || has("basicauth.usersfile")) return false;
  if (has("basicauth") && !SetOnce(value("basicauth.users"), rule.users)) return false;
  if (const std::string_view name = value("basicauth.headerfield"); !name.empty())
    rule.ask_headers.emplace_back(name);
  for (const std::string_view list : {"ipallowlist", "ipwhitelist"}) {
    if (has(list) && !SetOnce(value(std::string(list) + ".sourcerange"), rule.from)) return false;
  }
  if (has("forwardauth")) {
    if (!rule.ask.empty()) return false;
    rule.ask = UrlInAscii(std::string(value("forwardauth.address")));
    std::ranges::move(SplitList(value("forwardauth.authresponseheaders"), ',', " \t"),
                      std::back_inserter(rule.ask_headers));
    if (rule.ask.empty()) return false;
  }
  passage.compresses |= has("compress") && !has("compress.") && Lower(value("compress")) != "false";
  // An own page for some errors: for who has not logged in, the one where that is done.
  constexpr std::string_view kWanted = "{url}";
  const std::string_view query = value("errors.query");
  if (value("errors.status").find("401") != std::string_view::npos && query.starts_with('/') &&
      query.ends_with(kWanted))
    passage.page = InAscii(query.substr(0, query.size() - kWanted.size()));
  std::ranges::move(SplitList(value("stripprefix.prefixes"), ',', " \t"), std::back_inserter(passage.strips));
  return WhyNoRule(rule).empty() &&
         std::ranges::all_of(rule.users, [](const std::string& user) { return WhyNoUser(user).empty(); });
}

Passage Middlewares::PassageOf(std::string_view names) const {
  Passage passage;
  Add(names, 0, passage);
  if (!passage.rule.ask.empty() && !passage.page.empty()) passage.rule.ask += "#" + passage.page;
  return passage;
}

void Middlewares::Add(std::string_view names, int depth, Passage& passage) const {
  for (const std::string& written : SplitList(names, ',', " \t")) {
    const std::string name = Lower(written);
    const std::string bare = name.substr(0, name.find('@'));
    if (bare.empty()) continue;
    const bool here = !name.ends_with("@file") && !name.ends_with("@internal");
    const auto known = known_.find(bare);
    bool passes = true;
    if (!here || known == known_.end()) {
      passes = SaysHarmless(bare);
      passage.to_https |= bare.contains("https") && !bare.contains("header");
      if (passes) passage.lost.push_back(name + ": it is not defined in this file");
    } else if (const auto chain = known->second.find("chain.middlewares"); chain != known->second.end()) {
      if (depth < kChainsMax) Add(chain->second, depth + 1, passage);
      passes = depth < kChainsMax;
    } else {
      passes = AddOne(known->second, passage);
      const auto scheme = known->second.find("redirectscheme.scheme");
      passage.to_https |= scheme != known->second.end() && Lower(scheme->second) == "https";
      if (const std::string why = AddShaping(known->second, passage.rule); !why.empty())
        passage.lost.emplace_back(name).append(": ").append(why);
    }
    if (!passes && passage.unknown.empty()) passage.unknown = name;
  }
}

}  // namespace hs::compose
