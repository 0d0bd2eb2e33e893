// Which words a RouteRule may have. Doors write them into the configuration of HAProxy, which refuses the whole of it for one
// hash that it does not know, and computes a hash while all others wait. So both are checked before.
#pragma once

#include <string>
#include <string_view>

#include "core/model/workload.h"

namespace hs {

inline constexpr Duration kAnswerTimeout = 5min;  // of a route that names none
inline constexpr Duration kRouteSpanMax = 24h;    // of a route's timeout, and of the period of its rate limit

// NAME:HASH as `htpasswd` and `openssl passwd` write them: bcrypt up to cost 12, apr1, SHA-1, and MD5, SHA-256 and SHA-512 of
// crypt(3). Empty: it is one.
std::string WhyNoUser(std::string_view text);

// Of these, apr1 and SHA-1 are unknown to crypt(3).
bool IsApacheHash(std::string_view hash);

// 10.0.0.1, 10.0.0.0/8, fd00::/8
bool IsNetwork(std::string_view text);

// A path as some service may read it: /Admin, //admin, /%61dmin, \\admin and /admin;a=b are all /admin. Where routes have
// rules, their paths and those of requests are compared like this. Else a request could go by another route's rules.
std::string PathAsRead(std::string_view path);
// Whether both are for the same requests, however they are written.
bool IsSameRoute(const HttpRoute& a, const HttpRoute& b);
// Whether `wide` has all requests of `route`, if nothing nearer has them.
bool IsWithin(const HttpRoute& route, const HttpRoute& wide);

// Whether some requests do not pass.
bool KeepsOut(const RouteRule& rule);

// A route that is closed to all, since a wider one of its service would open it.
RouteRule ClosedRoute(HttpRoute route);
bool IsClosed(const RouteRule& rule);

// RouteRule::ask is URL or URL#PAGE: browsers that get 401 are sent to PAGE, with the address that they wanted behind it.
struct Question {
  std::string_view url;
  std::string_view page;  // empty: the client gets the answer as it is
};
Question QuestionOf(const RouteRule& rule);

// The last value of a name counts, in whichever case the name is written.
void SetHeader(std::string_view name, std::string_view value, RouteRule& rule);

// Makes one rule of two for the same route, which keeps out whom either does. False: doors cannot do both.
bool JoinRules(const RouteRule& other, RouteRule& rule);

// Empty: doors can follow it. Hashes are not looked at: who reads a stack gets none.
std::string WhyNoRule(const RouteRule& rule);

}  // namespace hs
