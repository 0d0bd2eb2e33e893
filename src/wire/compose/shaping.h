// Traefik's middlewares that shape a route's traffic: rateLimit, headers and redirectRegex, as parts of a RouteRule.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/model/workload.h"

namespace hs::compose {

inline constexpr std::int64_t kRateMax = 1'000'000;  // requests in a period

// Of one middleware, by their keys in lower case, such as basicauth.users.
using MiddlewareSettings = std::map<std::string, std::string, std::less<>>;

// ${1} becomes $1.
std::string WithPlainGroups(std::string replacement);

// Whether AddShaping() reads the setting.
bool IsShapingSetting(std::string_view key);

// Returns why a part is not carried over; the rule then lacks that part. Empty: all that it reads is.
std::string AddShaping(const MiddlewareSettings& settings, RouteRule& rule);

}  // namespace hs::compose
