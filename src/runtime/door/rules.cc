#include "runtime/door/rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/hash.h"
#include "base/text.h"
#include "core/model/route_rules.h"
#include "runtime/door/access_log.h"
#include "runtime/door/replica_options.h"
#include "runtime/door/shaping.h"
#include "runtime/door/spellings.h"

namespace hs {
namespace {

bool HasLogIns(const std::map<std::string, NamedRule>& rules) {
  return std::ranges::any_of(rules, [](const auto& named) { return !named.second.rule->users.empty(); });
}

bool HasQuestions(const std::map<std::string, NamedRule>& rules) {
  return std::ranges::any_of(rules, [](const auto& named) { return !named.second.rule->ask.empty(); });
}

bool NeedsScript(const RouteRule& rule) { return !rule.ask.empty() || !UsersOf(rule, true).empty(); }

constexpr std::string_view kAddressRefusal =
    R"(  http-request return status 403 content-type "text/plain" string "this address may not come in here\n")";
constexpr std::string_view kGuesses = "guesses";  // of passwords, by client
constexpr int kGuessesMax = 20;                   // in ten seconds: each one holds up all others

// The service gets the name and not the password, which it would take for one of its own.
void RenderLogIn(std::string& out, const std::string& name, const NamedRule& named, const std::string& at,
                 const DoorConfig& config) {
  out += fmt::format(R"(  http-request track-sc1 var(txn.client) table {0} if {1} !let_in
  http-request return status 429 content-type "text/plain" string "too many log-ins from here: wait a moment\n" hdr Retry-After 10 if {1} !let_in {{ sc1_gpc0_rate({0}) gt {2} }}
  http-request sc-inc-gpc0(1) if {1} !let_in {{ var(txn.word) -m found }}
)",
                     kGuesses, at, kGuessesMax);
  if (!UsersOf(*named.rule, true).empty())
    out += fmt::format("  http-request lua.check_user {} if {} !let_in\n", name, at);
  const std::string checked =
      UsersOf(*named.rule, false).empty() ? "" : fmt::format(" !{{ http_auth({}) }}", name);
  out += fmt::format(R"(  http-request auth realm {0} if {1} !let_in !{{ var(txn.checked) -m found }}{2}
  http-request set-map({3}) %[var(txn.word)] 1 if {1} !let_in
  http-request del-header Authorization if {1}
)",
                     named.service->name, at, checked, EscapeWord(LetInPath(config)));
  std::set<std::string> names{"Remote-User"};
  if (named.rule->ask.empty()) names.insert(named.rule->ask_headers.begin(), named.rule->ask_headers.end());
  for (const std::string& header : names)
    out += fmt::format("  http-request set-header {} %[var(txn.user)] if {}\n", header, at);
}

// The prefix may come escaped. A pattern is slower than a comparison, so only a prefix with signs gets one.
void RenderStrip(std::string& out, const std::string& strip, const std::string& at) {
  out += fmt::format("  http-request set-header X-Forwarded-Prefix {} if {}\n", EscapeFormat(strip), at);
  const bool plain =
      std::ranges::all_of(strip, [](char c) { return c == '/' || c == '~' || IsSafeName(std::string{c}); });
  if (plain) {
    out += fmt::format(
        "  http-request set-path /%[path,bytes({1})] if {0} {{ path -i {2} }} or {0} {{ path_beg -i {2}/ "
        "}}\n",
        at, strip.size() + 1, strip);
  } else {
    out += fmt::format("  http-request replace-path {} '/\\1' if {}\n",
                       QuoteWord("^" + EscapedOrNotPattern(strip) + "(?:/|$)(.*)"), at);
  }
}

// A service may take /CAFÉ for /café, which HAProxy cannot. Such a path must not reach it by a wider route.
void RenderLookAlikes(std::string& out, const DoorService& service) {
  for (const RouteRule& rule : service.route_rules) {
    std::string read = PathAsRead(rule.route.path + "/");
    const std::string pattern = KeepsOut(rule) ? LookAlikePattern(read) : "";
    if (pattern.empty()) continue;
    const std::string host = rule.route.host.empty() ? ""
                                                     : fmt::format(" {{ var(txn.host) -m str -i -- {} }}",
                                                                   QuoteWord(rule.route.host));
    out += fmt::format(
        R"(  http-request return status 400 content-type "text/plain" string "this path is spelled in another way here\n" if !internal {{ var(txn.way) -m str b_{0} in_{0} }}{1} {{ var(txn.path) -m reg {2} }} !{{ var(txn.path),concat(/) -m beg {3} }}
)",
        service.name, host, QuoteWord(pattern), QuoteWord(read));
  }
}

void RenderRule(std::string& out, const std::string& name, const NamedRule& named, const DoorConfig& config) {
  const RouteRule& rule = *named.rule;
  const std::string at = fmt::format("{{ var(txn.rule) -m str {} }}", name);
  out += RenderAccessLogChoice(rule, at) + RenderPortChoice(rule, at);
  // One line each, since a line has at most 64 words.
  for (const std::string& network : rule.deny)
    out += fmt::format("  acl deny_{} var(txn.client) -m ip {}\n", name, network);
  if (!rule.deny.empty()) out += fmt::format("{} if {} deny_{}\n", kAddressRefusal, at, name);
  if (!rule.redirect.empty())
    out += fmt::format("  http-request redirect prefix {} code 308 if {}\n", EscapeFormat(rule.redirect), at);
  out += RenderShaping(name, rule, at);
  for (const std::string& network : rule.from)
    out += fmt::format("  acl from_{} var(txn.client) -m ip {}\n", name, network);
  if (!rule.from.empty()) out += fmt::format("{} if {} !from_{}\n", kAddressRefusal, at, name);
  if (!rule.users.empty()) RenderLogIn(out, name, named, at, config);
  // HAProxy goes on behind a script that failed.
  if (!rule.ask.empty())
    out += fmt::format(
        "  http-request lua.ask {0} if {1}\n"
        "  http-request use-service lua.refuse if {1} !{{ var(txn.passed) -m found }}\n",
        name, at);
  if (!rule.strip.empty()) RenderStrip(out, rule.strip, at);
}

// What a request says of itself counts only where it comes straight from its client.
void RenderClientOfRules(std::string& out, const std::vector<const DoorService*>& ruled,
                         const DoorConfig& config) {
  if (config.trusted_proxies.empty()) {
    out += "  http-request set-var(txn.client) src\n";
    return;
  }
  for (const DoorService* service : ruled)
    out += fmt::format("  acl ruled_name var(txn.host) -m str -i -- {}.internal\n", service->name);
  out +=
      R"(  http-request return status 404 content-type "text/plain" string "names under .internal are for processes on the boxes\n" if internal proxy passed_on ruled_name
)";
}

}  // namespace

std::string RulesScriptPath(const DoorConfig& config) { return config.dir + "/rules.lua"; }
std::string AskedSocketPath(const DoorConfig& config) { return config.dir + "/asked.sock"; }
std::string LetInPath(const DoorConfig& config) { return config.dir + "/let_in.map"; }

std::string RuleOf(const DoorService& service, const HttpRoute& route) {
  const auto rule = std::ranges::find(service.route_rules, route, &RouteRule::route);
  if (rule == service.route_rules.end()) return {};
  std::string text = fmt::format("{}\n{}\n{}\n{}\n{}\n{}\n{}", service.name, fmt::join(rule->users, " "),
                                 fmt::join(rule->from, " "), rule->strip, rule->ask,
                                 fmt::join(rule->ask_headers, " "), rule->redirect);
  text += RenderShaping("", *rule, "") + RenderRateTable("", *rule);
  if (rule->timeout != 0s) text += std::to_string(ToMs(rule->timeout));
  text += RenderAccessLogChoice(*rule, "") + RenderPortChoice(*rule, "");
  for (const std::string& network : rule->deny) text += " !" + network;
  return fmt::format("r{:016x}", Hash64(text));
}

std::map<std::string, NamedRule> RulesIn(const DoorTable& table) {
  std::map<std::string, NamedRule> rules;
  for (const DoorService* service : Usable(table)) {
    for (const RouteRule& rule : service->route_rules)
      rules.emplace(RuleOf(*service, rule.route), NamedRule{service, &rule});
  }
  return rules;
}

std::vector<std::string_view> UsersOf(const RouteRule& rule, bool of_apache) {
  std::vector<std::string_view> users;
  std::set<std::string_view> names;
  for (const std::string_view user : rule.users) {
    const std::size_t colon = user.find(':');
    if (WhyNoUser(user).empty() && names.insert(user.substr(0, colon)).second &&
        IsApacheHash(user.substr(colon + 1)) == of_apache)
      users.push_back(user);
  }
  return users;
}

bool HasRules(const DoorTable& table) {
  return std::ranges::any_of(Usable(table),
                             [](const DoorService* service) { return !service->route_rules.empty(); });
}

std::string RenderPath(const DoorTable& table) {
  if (!HasRules(table)) return RenderDecodeSigns();
  return R"raw(  acl odd_path path -m reg [^a-z0-9/._~-]|//
  http-request set-var(txn.path) path unless odd_path
  http-request set-var(txn.path) 'path,regsub("%([^0-9A-Fa-f]|.[^0-9A-Fa-f]|.?$)","%25\1",g),url_dec,lower,regsub("[\\\\]","/",g),regsub(";[^/]*",,g),regsub("//+","/",g),regsub(" ","+",g)' if odd_path
  acl unclear_path path -m sub %00
  acl unclear_path var(txn.path) -m reg [[:cntrl:]]
  acl unclear_path var(txn.path) -m sub /../ /./
  acl unclear_path var(txn.path) -m end /.. /.
  acl has_path var(txn.path) -m found
  http-request return status 400 content-type "text/plain" string "a path has no . or .. here, and only characters that can be read\n" if unclear_path or !has_path
  http-request del-header Upgrade if { req.hdr(Upgrade) -i -m sub h2c }
  http-request del-header ^x(_(forwarded|real)|-(forwarded|real)[a-z-]*_|[-_](original[-_]ur[il]|rewrite[-_]url)$) -m reg
)raw";
}

std::string RenderForged(const DoorService& service, std::string_view condition) {
  std::set<std::string> names;
  for (const RouteRule& rule : service.route_rules) {
    if (!rule.users.empty()) names.insert("remote-user");
    for (std::string name : rule.ask_headers) {
      name = Lower(name);
      std::ranges::replace(name, '_', '-');
      if (name != "authorization" && name != "cookie") names.insert(name);  // a client's own
    }
  }
  std::string out;
  for (const std::string& name : names) {
    std::string pattern;
    for (const char c : name) pattern += c == '-' ? "[-_]" : std::string(1, c);
    out += fmt::format("  http-request del-header ^{}$ -m reg{}\n", pattern, condition);
  }
  return out;
}

std::string RenderRules(const DoorTable& table, const DoorConfig& config) {
  const auto rules = RulesIn(table);
  if (rules.empty()) return {};
  std::vector<const DoorService*> ruled = Usable(table);
  std::erase_if(ruled, [](const DoorService* service) { return service->route_rules.empty(); });
  std::string out = R"(  http-request set-var(txn.rule) var(txn.way),field(2,@)
  http-request set-var(txn.way) var(txn.way),field(1,@)
)";
  out += RenderForgedPort(table);
  RenderClientOfRules(out, ruled, config);
  for (const DoorService* service : ruled)
    out += RenderForged(*service,
                        fmt::format(" if !internal {{ var(txn.way) -m str b_{0} in_{0} }}", service->name));
  for (const DoorService* service : ruled) RenderLookAlikes(out, *service);
  if (HasLogIns(rules))
    out += fmt::format(
        R"(  acl has_rule var(txn.rule) -m found
  http-request set-var(txn.user) http_auth_user if has_rule
  http-request set-var(txn.word) http_auth_pass,concat(:,txn.user,:),concat(,txn.rule),sha2(256),hex if has_rule
  acl let_in var(txn.word),map({}) -m found
)",
        EscapeWord(LetInPath(config)));
  for (const auto& [name, named] : rules) RenderRule(out, name, named, config);
  if (HasQuestions(rules)) out += "  http-response lua.set_cookies if { var(txn.cookies) -m found }\n";
  return out;
}

std::string RenderRulesGlobal(const DoorTable& table, const DoorConfig& config) {
  const bool script =
      std::ranges::any_of(RulesIn(table), [](const auto& named) { return NeedsScript(*named.second.rule); });
  return script ? fmt::format("  lua-load {}\n", EscapeWord(RulesScriptPath(config))) : kUnusedHttpClient;
}

std::string RenderRulesSections(const DoorTable& table, const DoorConfig& config) {
  std::string out;
  const auto rules = RulesIn(table);
  // What the script says of a request counts here, unlike at a door.
  if (HasQuestions(rules))
    out += fmt::format(R"(frontend asked
  bind unix@{}{}
{}  http-request set-var(txn.service) req.hdr(x-homeostat-service)
  use_backend b_%[var(txn.service)]

)",
                       EscapeWord(AskedSocketPath(config)), WorkersOnly(config), RenderForgedPort(table));
  if (HasLogIns(rules))
    out += fmt::format("backend {}\n  stick-table type ipv6 size 10k expire 1m store gpc0,gpc0_rate(10s)\n\n",
                       kGuesses);
  for (const auto& [name, named] : rules) {
    out += RenderRateTable(name, *named.rule);
    const auto users = UsersOf(*named.rule, false);
    if (users.empty()) continue;
    out += fmt::format("userlist {}\n", name);
    for (const std::string_view user : users) {
      const std::size_t colon = user.find(':');
      out += fmt::format("  user {} password {}\n", QuoteWord(user.substr(0, colon)), user.substr(colon + 1));
    }
    out += '\n';
  }
  return out;
}

}  // namespace hs
