#include "core/model/door.h"

#include <algorithm>

namespace hs {

const char* ToString(ServerState state) {
  switch (state) {
    case ServerState::kReady:
      return "ready";
    case ServerState::kDrain:
      return "drain";
    case ServerState::kDown:
      return "down";
  }
  return "?";
}

const DoorService* FindInDoor(const DoorTable& table, const std::string& name) {
  const auto found = std::ranges::lower_bound(table.services, name, {}, &DoorService::name);
  return found != table.services.end() && found->name == name ? &*found : nullptr;
}

}  // namespace hs
