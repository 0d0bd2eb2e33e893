// A deploy of some services of a stack: the others stay as they are deployed.
#pragma once

#include <set>
#include <string>

#include "api/api.h"

namespace hs {

struct PartialDeploy {
  StackSpec stack;                  // with the names that its services have in the cluster
  std::set<std::string> untouched;  // services of the present revision that were not named
};

// The services of `asked` that `only` names, as the file calls them, with all others of the present revision.
Result<PartialDeploy> WithOnly(const NodeView& view, const StackSpec& asked,
                               const std::set<std::string>& only);

// An error names a service that would get another version through `command`, such as by a secret that it shares.
// One that restarts with another one (depends_on with restart: true) may follow it.
Result<void> CheckUntouched(const NodeView& view, const std::set<std::string>& untouched,
                            const WriteCommand& command);

}  // namespace hs
