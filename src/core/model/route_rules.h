// Validates a RouteRule before doors write it into HAProxy's configuration. HAProxy rejects the whole
// configuration for one unknown password hash, and blocks other requests while it computes a hash. So both
// the kind and the cost of a hash are checked.
#pragma once

#include <string>
#include <string_view>

#include "core/model/workload.h"

namespace hs {

inline constexpr Duration kAnswerTimeout = 5min;  // the default timeout of a route
// The largest value allowed for RouteRule::timeout and for RateLimit::period.
inline constexpr Duration kRouteSpanMax = 24h;
// HAProxy sends a page from one buffer, and this size fits the smallest that a door can have.
inline constexpr std::size_t kErrorPageBytesMax = 14 << 10;

// Validates NAME:HASH as `htpasswd` and `openssl passwd` write them: bcrypt up to cost 12, apr1, SHA-1, and
// MD5, SHA-256 and SHA-512 of crypt(3). Returns the error, or an empty string.
std::string WhyNoUser(std::string_view text);

// Returns true for apr1 and SHA-1 hashes, which crypt(3) does not support.
bool IsApacheHash(std::string_view hash);

// Returns whether `text` is an IP address or a CIDR range, such as 10.0.0.1, 10.0.0.0/8 or fd00::/8.
bool IsNetwork(std::string_view text);

// Normalises a URL path: /Admin, //admin, /%61dmin, \\admin and /admin;a=b all become /admin. Routes with
// rules are matched on this form, so that no spelling bypasses a rule.
std::string PathAsRead(std::string_view path);
// Returns whether both routes match the same requests, however they are spelled.
bool IsSameRoute(const HttpRoute& a, const HttpRoute& b);
// Returns whether every request that matches `route` also matches the route `wide`. The precedence of more
// specific routes is ignored.
bool IsWithin(const HttpRoute& route, const HttpRoute& wide);

// Returns whether the rule denies access to some requests.
bool KeepsOut(const RouteRule& rule);

// Returns a rule that denies all requests to `route`. Omitting the route would not block those requests,
// since a more general route of the service could match them.
RouteRule ClosedRoute(HttpRoute route);
bool IsClosed(const RouteRule& rule);

// The parts of a forward-auth setting (RouteRule::ask), which is URL or URL#PAGE. On a 401, browsers are
// redirected to PAGE with the requested address appended.
struct Question {
  std::string_view url;
  std::string_view page;  // the login page; if empty, the client gets the auth service's response
};
Question QuestionOf(const RouteRule& rule);

// Sets a response header in `rule`. It replaces an earlier value of that name, ignoring case.
void SetHeader(std::string_view name, std::string_view value, RouteRule& rule);

// Merges `other` into `rule`, so that it denies what either denies. Returns false if doors cannot enforce
// both.
bool JoinRules(const RouteRule& other, RouteRule& rule);

// Returns why the reverse proxies cannot apply the rule, or an empty string. Password hashes are not checked,
// because the cluster omits them when it returns a deployed stack to a client.
std::string WhyNoRule(const RouteRule& rule);

}  // namespace hs
