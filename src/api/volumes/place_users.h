// Which services use a volume or a path, and which data stays behind on a box. For `volume rm`, the copies of a volume,
// `drain` and `nodes rm`. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "api/routes.h"
#include "core/model/places.h"

namespace hs {

// Sorted names of services.
struct PlaceUsers {
  std::vector<std::string> asked;   // the wanted version mounts it, whether it runs or not
  std::vector<std::string> former;  // an earlier version mounts it, runs on the box, and is not told to stop
  std::vector<std::string> ending;  // a replica that may mount it is stopping there
  bool runs = false;                // a replica of `asked` is on the box
};
PlaceUsers UsersOfPlace(const NodeView& view, const DataPlace& place, NodeId box);
inline DataPlace WholeVolume(const std::string& name) { return {PlaceKind::kVolume, name, "", true}; }

// `volume rm PATH`: services are no longer held on the box where they wrote the path. Its files stay.
// `only`: the name, id or address of one box. Empty: the boxes that are gone for good, or all if none is.
ApiResult ReleasePath(const NodeView& view, const std::string& path, const std::string& only);

// "the volume shop_data, the path /srv/db": what no other box has. Empty: nothing.
std::string DataOnlyOn(const NodeView& view, NodeId box);
// The part of it that the node of the view would leave behind. Unless it leaves `at_once`, it stays for as long as it runs
// a service that its data binds. The last box leaves no cluster behind that could miss anything.
std::string DataLeftBehind(const NodeView& view, bool at_once);

// What a deploy says about services of the stack whose paths may end up on another box than their data.
std::vector<std::string> PathRemarks(const NodeView& view, const StackSpec& stack);

}  // namespace hs
