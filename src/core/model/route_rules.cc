#include "core/model/route_rules.h"

#include <algorithm>
#include <charconv>

#include "base/endpoint.h"
#include "base/text.h"

namespace hs {
namespace {

constexpr std::size_t kRuleNameMax = 64;
constexpr std::size_t kWordMax = 1024;
constexpr std::size_t kHeaderValueMax = 4096;
constexpr std::size_t kHeadersMax = 32;
constexpr std::size_t kDeniedMax = 1000;
// Each takes a quarter of a second.
constexpr int kBcryptCostMax = 12;
constexpr int kRoundsMax = 500'000;
constexpr const char* kNobody = "255.255.255.255";  // no client has it

bool IsOf(std::string_view text, std::string_view further) {
  return std::ranges::all_of(text, [&](char c) {
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
           further.find(c) != std::string_view::npos;
  });
}

// Visible characters that end no word.
bool IsVisible(std::string_view text) {
  return text.size() <= kWordMax && std::ranges::all_of(text, [](char c) { return c > ' ' && c < 127; });
}

bool IsUrl(std::string_view text) {
  return IsVisible(text) && (text.starts_with("http://") || text.starts_with("https://"));
}

// As IsVisible(), and blanks and what is not ASCII.
bool IsName(std::string_view text) {
  return text.size() <= kWordMax &&
         std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) >= ' ' && c != 127; });
}

// Takes a number off the start of `text`; -1: it begins with none.
int TakeNumber(std::string_view& text) {
  int number = -1;
  if (text.empty() || text[0] < '0' || text[0] > '9') return -1;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return failure == std::errc() ? number : -1;
}

// $SALT$SUM, with `salt` characters at the most and `sum` exactly.
bool IsSalted(std::string_view text, std::size_t salt, std::size_t sum) {
  const std::size_t dollar = text.find('$');
  return dollar != std::string_view::npos && dollar > 0 && dollar <= salt &&
         text.size() - dollar - 1 == sum && IsOf(text.substr(0, dollar), "./") &&
         IsOf(text.substr(dollar + 1), "./");
}

// $2y$05$ and 53 characters.
std::string WhyNoBcrypt(std::string_view rest) {
  int cost = 0;
  const auto [end, failure] =
      std::from_chars(rest.data(), rest.data() + std::min<std::size_t>(rest.size(), 2), cost);
  if (failure != std::errc() || rest.size() != 56 || rest[2] != '$' || end != rest.data() + 2 || cost < 4 ||
      !IsOf(rest.substr(3), "./"))
    return "has a damaged hash";
  return cost > kBcryptCostMax ? "has a hash of cost " + std::to_string(cost) +
                                     ": doors accept a cost of at most " + std::to_string(kBcryptCostMax)
                               : "";
}

// Of SHA-256 and SHA-512: rounds=N$ may stand before the salt.
std::string WhyNoSha(std::string_view rest, std::size_t sum) {
  constexpr std::string_view kRounds = "rounds=";
  if (rest.starts_with(kRounds)) {
    rest.remove_prefix(kRounds.size());
    const int rounds = TakeNumber(rest);
    if (rounds < 0 || !rest.starts_with('$')) return "has a damaged hash";
    if (rounds > kRoundsMax)
      return "has a hash of " + std::to_string(rounds) + " rounds: doors accept at most " +
             std::to_string(kRoundsMax);
    rest.remove_prefix(1);
  }
  return IsSalted(rest, 16, sum) ? "" : "has a damaged hash";
}

std::string WhyNoHash(std::string_view hash) {
  const auto rest = [&](std::string_view start) { return hash.substr(start.size()); };
  if (hash.starts_with("$2a$") || hash.starts_with("$2b$") || hash.starts_with("$2y$"))
    return WhyNoBcrypt(hash.substr(4));
  if (hash.starts_with("$5$")) return WhyNoSha(rest("$5$"), 43);
  if (hash.starts_with("$6$")) return WhyNoSha(rest("$6$"), 86);
  bool good = false;
  if (hash.starts_with("$apr1$")) {
    good = IsSalted(rest("$apr1$"), 8, 22);
  } else if (hash.starts_with("$1$")) {
    good = IsSalted(rest("$1$"), 8, 22);
  } else if (hash.starts_with("{SHA}")) {
    good = rest("{SHA}").size() == 28 && IsOf(rest("{SHA}"), "+/=");
  } else {
    return "has no password hash of a supported kind: `htpasswd -nB NAME` writes one";
  }
  return good ? "" : "has a damaged hash";
}

// HOST/PATH/, as doors read them.
std::string KeyOfRoute(const HttpRoute& route) {
  std::string host = Lower(route.host);
  return host + PathAsRead("/" + route.path + "/");
}

std::string WhyNoHeader(const std::string& name, const std::string& value) {
  if (name.empty() || name.size() > kWordMax || !IsOf(name, "-_"))
    return "'" + name + "' is not the name of a header";
  const std::string lower = Lower(name);
  if (lower == "content-length" || lower == "transfer-encoding" || lower == "connection" ||
      lower == "upgrade" || lower.starts_with("x-homeostat-"))
    return "the header " + name + " belongs to the door, and cannot be set";
  const bool is_line = std::ranges::all_of(value, [](unsigned char c) { return c >= ' ' && c != 127; });
  return is_line && value.size() <= kHeaderValueMax
             ? ""
             : "the value of " + name + " must be one line of at most 4096 bytes";
}

std::string WhyNoRedirect(const PatternRedirect& redirect) {
  if (redirect.match.empty() != redirect.to.empty()) return "a redirect by a pattern needs `match` and `to`";
  if (!IsVisible(redirect.match) || !IsVisible(redirect.to))
    return "a redirect's `match` and `to` must be ASCII without spaces, of at most 1024 bytes";
  const std::string& to = redirect.to;
  if (to.contains('\\')) return "a redirect's `to` must not contain a backslash: refer to groups as $1";
  for (std::size_t at = 0; (at = to.find('$', at)) != std::string::npos; ++at) {
    if (at + 1 == to.size() || to[at + 1] < '1' || to[at + 1] > '9')
      return "in a redirect's `to`, a $ must be followed by the number of a group, 1 to 9";
  }
  return {};
}

}  // namespace

std::string WhyNoUser(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (colon == 0 || colon == std::string_view::npos) return "is not of the form NAME:HASH";
  const std::string_view name = text.substr(0, colon);
  if (name.size() > kRuleNameMax || !IsName(name))
    return "has a name of more than " + std::to_string(kRuleNameMax) + " bytes, or with control characters";
  return WhyNoHash(text.substr(colon + 1));
}

bool IsApacheHash(std::string_view hash) { return hash.starts_with("$apr1$") || hash.starts_with("{SHA}"); }

bool IsNetwork(std::string_view text) {
  const std::size_t slash = text.find('/');
  const Result<IpAddress> ip = IpAddress::Parse(text.substr(0, slash));
  std::string_view bits = slash == std::string_view::npos ? "0" : text.substr(slash + 1);
  const int size = TakeNumber(bits);
  return ip && bits.empty() && size >= 0 && size <= (ip->IsV4() ? 32 : 128);
}

std::string PathAsRead(std::string_view path) {
  const auto digit = [&](std::size_t at) {
    const std::size_t value =
        at < path.size() ? std::string_view("0123456789abcdefABCDEF").find(path[at]) : std::string_view::npos;
    return value == std::string_view::npos ? -1 : static_cast<int>(value < 16 ? value : value - 6);
  };
  std::string read;
  bool left_out = false;  // what follows a semicolon
  for (std::size_t i = 0; i < path.size(); ++i) {
    char c = path[i];
    if (c == '%' && digit(i + 1) >= 0 && digit(i + 2) >= 0) {
      c = static_cast<char>(16 * digit(i + 1) + digit(i + 2));
      i += 2;
    }
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c + 32);
    if (c == '\\') c = '/';
    if (c == ' ') c = '+';
    if (c == ';') left_out = true;
    if (c == '/') left_out = false;
    if (!left_out && !(c == '/' && read.ends_with('/'))) read += c;
  }
  return read;
}

bool IsSameRoute(const HttpRoute& a, const HttpRoute& b) { return KeyOfRoute(a) == KeyOfRoute(b); }

bool IsWithin(const HttpRoute& route, const HttpRoute& wide) {
  return KeyOfRoute(route).starts_with(KeyOfRoute(wide)) ||
         (wide.host.empty() && PathAsRead(route.path + "/").starts_with(PathAsRead(wide.path + "/")));
}

bool KeepsOut(const RouteRule& rule) {
  return !rule.users.empty() || !rule.from.empty() || !rule.ask.empty() || !rule.deny.empty();
}

RouteRule ClosedRoute(HttpRoute route) { return {.route = std::move(route), .from = {kNobody}}; }

bool IsClosed(const RouteRule& rule) { return rule.from.size() == 1 && rule.from[0] == kNobody; }

Question QuestionOf(const RouteRule& rule) {
  const std::string_view ask = rule.ask;
  const std::size_t mark = std::min(ask.find('#'), ask.size());
  return {ask.substr(0, mark), ask.substr(std::min(mark + 1, ask.size()))};
}

void SetHeader(std::string_view name, std::string_view value, RouteRule& rule) {
  std::string lower = Lower(name);
  std::erase_if(rule.headers, [&](const auto& header) { return header.first == lower; });
  rule.headers.emplace_back(std::move(lower), value);
  std::ranges::sort(rule.headers);
}

bool JoinRules(const RouteRule& other, RouteRule& rule) {
  const auto join = [](const auto& from, auto& to) {
    if (to.empty()) to = from;
    return from.empty() || to == from;
  };
  const bool users = join(other.users, rule.users), from = join(other.from, rule.from);
  const bool ask = join(other.ask, rule.ask), headers = join(other.ask_headers, rule.ask_headers);
  const bool strip = join(other.strip, rule.strip), redirect = join(other.redirect, rule.redirect);
  for (const std::string& network : other.deny) {
    if (std::ranges::count(rule.deny, network) == 0) rule.deny.push_back(network);
  }
  // These keep nobody out, so the first one counts.
  if (rule.port == 0) rule.port = other.port;
  if (rule.error_page.empty()) rule.error_page = other.error_page;
  rule.access_log = rule.access_log || other.access_log;
  if (rule.timeout == 0s) rule.timeout = other.timeout;
  if (rule.rate_limit == RateLimit{}) rule.rate_limit = other.rate_limit;
  if (rule.pattern_redirect == PatternRedirect{}) rule.pattern_redirect = other.pattern_redirect;
  join(other.headers, rule.headers);
  return users && from && ask && headers && strip && redirect;
}

std::string WhyNoRule(const RouteRule& rule) {
  for (const std::string& user : rule.users) {
    const std::size_t colon = user.find(':');
    if (colon == 0 || colon == std::string::npos || !IsName(user))
      return "each user must have the form NAME:HASH";
  }
  for (const auto* networks : {&rule.from, &rule.deny}) {
    for (const std::string& network : *networks) {
      if (!IsNetwork(network)) return "'" + network + "' is neither an address nor a network like 10.0.0.0/8";
    }
  }
  if (rule.deny.size() > kDeniedMax) return "`deny` may list at most 1000 addresses and networks";
  if (rule.error_page.size() > kErrorPageBytesMax) return "an error page may have at most 14 KB";
  if (!IsVisible(rule.strip) || !(rule.route.path + "/").starts_with(rule.strip + "/"))
    return "'" + rule.strip + "' is not the start of the path " + rule.route.path;
  if (!rule.ask.empty() && (!rule.ask.starts_with("http://") || !IsVisible(rule.ask)))
    return "'" + rule.ask + "' is not a URL that begins with http://";
  const std::string page(QuestionOf(rule).page);
  if (!page.empty() && !page.starts_with('/') && !IsUrl(page))
    return "'" + page + "' is neither a path nor a URL";
  if (!rule.redirect.empty() && !IsUrl(rule.redirect)) return "'" + rule.redirect + "' is not a URL";
  for (const std::string& header : rule.ask_headers) {
    if (header.empty() || !IsOf(header, "-_")) return "'" + header + "' is not the name of a header";
  }
  if (rule.headers.size() > kHeadersMax) return "a route may set at most 32 headers";
  for (const auto& [name, value] : rule.headers) {
    if (std::string why = WhyNoHeader(name, value); !why.empty()) return why;
  }
  if (rule.timeout > kRouteSpanMax) return "a timeout must be at most 24h";
  const auto [requests, period] = rule.rate_limit;
  if (rule.rate_limit != RateLimit{} && (requests == 0 || period < 1ms || period > kRouteSpanMax))
    return "a rate limit needs `requests`, and a `period` of at most 24h";
  return WhyNoRedirect(rule.pattern_redirect);
}

}  // namespace hs
