// The stored form of what a revision was made for, and of why it failed.
//
// Versions 0.1 to 0.3 store, show and read the same texts, so these forms never change. They are written and read only here.
#pragma once

#include <set>
#include <string>
#include <string_view>

namespace hs {

// The command as it was typed: "deploy", "deploy db,web", "restart web". No services: it is for all.
std::string ActionFor(std::string_view verb, const std::set<std::string>& services);
// Empty for the commands that name no service, such as "rollback to 3".
std::set<std::string> ServicesOfAction(std::string_view action);

// The name of the service, a blank, and `what` in any wording.
std::string FailureOfService(std::string_view service, std::string_view what);
std::string_view ServiceOfFailure(std::string_view failure);

}  // namespace hs
