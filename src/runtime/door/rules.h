// What doors do with the requests of a route before they send them on: RouteRule as lines of HAProxy's configuration.
//
// A route with a rule leads to BACKEND@RULE in the map of routes, so that rules cost requests of other routes nothing.
//
// Hashes of passwords are slow on purpose, and every request of a browser brings the password again. So a door remembers
// what it has checked: a digest of the header and the rule, in a map that is gone with its worker.
//
// HAProxy checks the hashes that crypt(3) knows. Those of Apache's own kinds, and questions to another service, are in a
// script (rules.lua) that is loaded where a rule needs it.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "runtime/door/config.h"

namespace hs {

std::string RulesScriptPath(const DoorConfig& config);
std::string AskedSocketPath(const DoorConfig& config);
std::string LetInPath(const DoorConfig& config);  // the map of passwords that were right

// The name of the rule of a route: equal rules of a service have the same one, and others another. Empty: it has none.
std::string RuleOf(const DoorService& service, const HttpRoute& route);

struct NamedRule {
  const DoorService* service = nullptr;
  const RouteRule* rule = nullptr;
};
std::map<std::string, NamedRule> RulesIn(const DoorTable& table);  // by name
// Of `rule`, those whose hashes are of Apache's own kinds, or the others. One that HAProxy would refuse is left out.
std::vector<std::string_view> UsersOf(const RouteRule& rule, bool of_apache);

bool HasRules(const DoorTable& table);

// Of a frontend of HTTP: txn.path, by which a route is found. Where routes have rules it is what PathAsRead() makes of it.
std::string RenderPath(const DoorTable& table);
// Headers by which a rule of the service says who comes in: no client says that of itself, on any route. Programs of the
// kind of CGI read Remote_User as Remote-User.
std::string RenderForged(const DoorService& service, std::string_view condition);
// Once txn.way is known. Empty where no service has a rule.
std::string RenderRules(const DoorTable& table, const DoorConfig& config);
// Lines of the global section.
std::string RenderRulesGlobal(const DoorTable& table, const DoorConfig& config);
// The lists of users, and the frontend by which services are asked.
std::string RenderRulesSections(const DoorTable& table, const DoorConfig& config);
// Empty: no rule needs it.
std::string RenderRulesScript(const DoorTable& table, const DoorConfig& config);
// The files that these lines name.
Result<void> WriteRules(const DoorTable& table, const DoorConfig& config);

}  // namespace hs
