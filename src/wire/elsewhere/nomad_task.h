// One task of a job of Nomad as a service.
#pragma once

#include <vector>

#include "wire/elsewhere/field.h"
#include "wire/elsewhere/routes.h"
#include "wire/elsewhere/service.h"

namespace hs::elsewhere {

// Whether the tasks of a group share one network.
bool SharesNetwork(Field group);

// `service` has its names, and says whether it is the group's main one. The routes that are added point to it.
void ReadTask(Service& service, Field group, Field task, std::vector<Route>& routes, Shared& shared);

}  // namespace hs::elsewhere
