// Which services of a stack call which others, as far as its compose file shows it.
//
// A call is a route, a published port, a `depends_on`, or a variable that holds the address of another service. What the
// boxes count is in measured_calls.h. Pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/routes.h"

namespace hs {

enum class CallKind : std::uint8_t { kRoute, kPort, kDependsOn, kVariable };

struct ServiceCall {
  std::string from;  // empty: clients outside the cluster
  std::string to;    // may belong to another stack
  CallKind kind = CallKind::kRoute;
  std::string detail;  // the route, the port, or the name of the variable; never its value
  friend bool operator==(const ServiceCall&, const ServiceCall&) = default;
};

// The words of a variable's value that stand where a host name does: `db` in postgres://app@db/shop, in db:5432, and alone
// in DB_HOST. POSTGRES_USER=db has none.
std::vector<std::string_view> HostsInVariable(std::string_view name, std::string_view value);

std::vector<ServiceCall> CallsOf(const std::vector<DesiredService>& services, std::string_view stack);

ApiResult GetCalls(const RouteCall& call);

}  // namespace hs
