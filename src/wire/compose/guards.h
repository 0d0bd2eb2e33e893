// Traefik's middlewares: what they do with the requests of a route, as far as doors can do it too.
//
// A route behind a guard that doors do not know is left out, since it would be open to everybody.
//
// A middleware may be defined by the labels of any service, or where this file does not tell: there its name decides, and a
// name that says nothing counts as a guard.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/model/workload.h"
#include "wire/compose/shaping.h"

namespace hs::compose {

// What several middlewares do, one after the other.
struct Passage {
  std::string unknown;  // the first one that lets only some requests through in a way that doors do not know
  RouteRule rule;       // apart from its route
  std::string page;     // with the form to log in
  std::vector<std::string> strips;  // prefixes, of which the one counts that the path has
  bool compresses = false;
  bool to_https = false;  // plain HTTP is redirected
  std::vector<std::string>
      lost;  // middlewares that let all requests through and are not carried over, each with why

  RouteRule RuleFor(const HttpRoute& route) const;
};

// Names of entry points that speak HTTPS, without - and _.
inline constexpr std::string_view kSecureEntries[] = {"websecure", "websecured", "https",
                                                      "secure",    "ssl",        "tls"};
// Of a list with commas: whether it names only such entry points.
bool AreSecure(std::string_view entry_points);

// Of a list with commas, by their names: entry points that only some people reach, such as `vpn`.
bool AreForSome(std::string_view entry_points);

class Middlewares {
 public:
  // A label of any service. Keys are in lower case.
  void Take(std::string_view key, std::string_view value);

  // Of `names`, such as headers,log-in@file.
  Passage PassageOf(std::string_view names) const;

 private:
  using Settings = MiddlewareSettings;
  void Add(std::string_view names, int depth, Passage& passage) const;
  static bool AddOne(const Settings& settings, Passage& passage);

  std::map<std::string, Settings, std::less<>> known_;  // by name
};

}  // namespace hs::compose
