// The volumes of a stack that are on their way into a mirror or out of one, so that a stop of their services is still to come.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/node/view.h"

namespace hs {

// Without those whose change is postponed, or whose box cannot make it.
std::vector<std::string> CopiesUnderWay(const NodeView& view, std::string_view stack);

}  // namespace hs
