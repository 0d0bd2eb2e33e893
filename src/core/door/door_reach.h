// Which services the containers of a box may ask its door for by an internal name: those that they reach by name.
//
// Containers with the same networks form one group, so a stack of N services on one network has N entries.
#pragma once

#include <map>
#include <set>
#include <string>

#include "core/model/door.h"

namespace hs {

struct CallerGroup {
  std::set<IpAddress> addresses;   // of its containers on this box
  std::set<std::string> services;  // that they reach
  bool confined = false;  // all its networks are `internal`: public routes of other services are closed too
};

// By a key of digits that depends only on the networks. An address that two groups claim is in neither.
std::map<std::string, CallerGroup> CallerGroupsOf(const DoorTable& table);

// Whether a container on any box has only `internal` networks.
bool HasConfinedContainers(const DoorTable& table);

}  // namespace hs
