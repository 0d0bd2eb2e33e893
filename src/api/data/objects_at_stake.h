// Objects that go with a box: the guards of `nodes rm` and `leave`, and what `status` says of boxes that stay away. Pure.
#pragma once

#include <string>
#include <vector>

#include "api/find.h"
#include "base/result.h"
#include "core/intent/desired.h"
#include "core/node/view.h"

namespace hs {

// The error says what may be lost, and how to go on.
Result<void> CheckObjectsSurviveRemoval(const NodeView& view, NodeId box, const std::string& name);
// The same for the node of the view. Unless it leaves `at_once`, it first moves its objects to any box that can take them.
Result<void> CheckObjectsSurviveLeaving(const NodeView& view, bool at_once);
// The documents about objects that change when the box is removed.
Writes ObjectWritesOfRemoval(const NodeView& view, NodeId box);

// The box has not stated yet that its objects are gone, and another box can take them.
bool MovesObjects(const NodeView& view, NodeId box);

// Boxes that stay away and for which lists fail.
std::vector<NodesSaying> LostObjectTroubles(const NodeView& view);
// Forgotten boxes whose objects are all on other boxes.
std::vector<NodesSaying> ForgottenBoxNotes(const NodeView& view);

}  // namespace hs
