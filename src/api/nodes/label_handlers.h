// Labels of a box, set by a command on any box.
#pragma once

#include "api/routes.h"

namespace hs {

ApiResult PostLabels(const RouteCall& call);

}  // namespace hs
