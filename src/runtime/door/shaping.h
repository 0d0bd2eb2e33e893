// The parts of a RouteRule that keep nobody out, as lines of HAProxy's configuration: rate limit, redirect by a pattern,
// headers of answers, timeout. `name` is that of the rule (rules.h), and `at` the condition that a request is under it.
#pragma once

#include <string>

#include "runtime/door/config.h"

namespace hs {

// A word of a line that HAProxy reads as a format.
std::string EscapeFormat(const std::string& word);

// Of a frontend of HTTP, once txn.client is known.
std::string RenderShaping(const std::string& name, const RouteRule& rule, const std::string& at);
// The section that counts the requests of a rule's clients. Empty: it has no limit.
std::string RenderRateTable(const std::string& name, const RouteRule& rule);
// Of both backends of a service. A box that gets a request from another door does not know its route, and waits longest.
std::string RenderTimeouts(const DoorService& service);

// Lines of a backend. Only the first hop knows a request's route, so the others wait as long as any route does.
struct ForwardTimeouts {
  std::string longest;
  std::string by_rule;
};
ForwardTimeouts ForwardTimeoutsOf(const std::vector<const DoorService*>& services);

}  // namespace hs
