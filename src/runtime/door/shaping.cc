#include "runtime/door/shaping.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/model/route_rules.h"
#include "runtime/door/rules.h"
#include "runtime/door/spellings.h"

namespace hs {
namespace {

// An argument of a converter.
std::string QuoteArgument(const std::string& text) {
  std::string quoted = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    quoted += c;
  }
  return quoted + '"';
}

// All of HAProxy's three counters of a request are in use, and only the source address can be counted without one. So the
// client stands in for the source meanwhile. Requests that are refused do not count.
std::string RenderRateLimit(const std::string& name, const RateLimit& limit, const std::string& at) {
  return fmt::format(R"(  http-request set-var(txn.peer) src if {1}
  http-request set-src var(txn.client) if {1}
  http-request set-var(txn.recent) src_gpc0_rate(rate_{0}) if {1}
  http-request set-var(txn.counted) src_inc_gpc0(rate_{0}) if {1} !{{ var(txn.recent) -m int ge {2} }}
  http-request set-src var(txn.peer) if {1}
  http-request return status 429 content-type "text/plain" string "too many requests from this address: try again later\n" hdr Retry-After {3} if {1} {{ var(txn.recent) -m int ge {2} }}
)",
                     name, at, limit.requests, ToMs(limit.period) / limit.requests / 1000 + 1);
}

// A URL that the pattern leaves as it is goes on, so that no client is sent in a circle.
std::string RenderPatternRedirect(const PatternRedirect& redirect, const std::string& at) {
  std::string to = redirect.to;
  std::ranges::replace(to, '$', '\\');
  return fmt::format(
      R"(  http-request set-var-fmt(txn.url) %[req.hdr(X-Forwarded-Proto)]://%[req.fhdr(host)]%[pathq] if {0}
  http-request set-var(txn.location) {1} if {0}
  http-request redirect location %[var(txn.location)] code {2} if {0} !{{ var(txn.location),strcmp(txn.url) eq 0 }}
)",
      at,
      QuoteWord(fmt::format("var(txn.url),regsub({},{})", QuoteArgument(redirect.match), QuoteArgument(to))),
      redirect.permanent ? 308 : 307);
}

}  // namespace

std::string EscapeFormat(const std::string& word) {
  std::string out;
  for (const char c : QuoteWord(word)) out.append(c == '%' ? 2 : 1, c);
  return out;
}

std::string RenderShaping(const std::string& name, const RouteRule& rule, const std::string& at) {
  std::string out;
  if (rule.rate_limit.requests != 0) out += RenderRateLimit(name, rule.rate_limit, at);
  if (!rule.pattern_redirect.match.empty()) out += RenderPatternRedirect(rule.pattern_redirect, at);
  for (const auto& [header, value] : rule.headers) {
    out += value.empty()
               ? fmt::format("  http-response del-header {} if {}\n", header, at)
               : fmt::format("  http-response set-header {} {} if {}\n", header, EscapeFormat(value), at);
  }
  return out;
}

std::string RenderRateTable(const std::string& name, const RouteRule& rule) {
  if (rule.rate_limit.requests == 0) return {};
  const std::int64_t period_ms = ToMs(rule.rate_limit.period);
  return fmt::format(
      "backend rate_{}\n  stick-table type ipv6 size 100k expire {}ms store gpc0,gpc0_rate({}ms)\n\n", name,
      2 * period_ms, period_ms);
}

ForwardTimeouts ForwardTimeoutsOf(const std::vector<const DoorService*>& services) {
  Duration longest = kAnswerTimeout;
  std::string by_rule = fmt::format("  http-request set-timeout server {}ms\n", ToMs(kAnswerTimeout));
  for (const DoorService* service : services) {
    for (const RouteRule& rule : service->route_rules) {
      if (rule.timeout == 0s) continue;
      longest = std::max(longest, rule.timeout);
      by_rule += fmt::format("  http-request set-timeout server {}ms if {{ var(txn.rule) -m str {} }}\n",
                             ToMs(rule.timeout), RuleOf(*service, rule.route));
    }
  }
  return {fmt::format("  timeout server {}ms\n", ToMs(longest)), by_rule};
}

std::string RenderTimeouts(const DoorService& service) {
  std::string lines;
  Duration longest = kAnswerTimeout;
  for (const RouteRule& rule : service.route_rules) {
    if (rule.timeout == 0s) continue;
    longest = std::max(longest, rule.timeout);
    lines += fmt::format("  http-request set-timeout server {}ms if {{ var(txn.rule) -m str {} }}\n",
                         ToMs(rule.timeout), RuleOf(service, rule.route));
  }
  if (lines.empty()) return {};
  return fmt::format(
      "  timeout server {}ms\n  http-request set-timeout server {}ms if {{ var(txn.way) -m found }}\n{}",
      ToMs(longest), ToMs(kAnswerTimeout), lines);
}

}  // namespace hs
