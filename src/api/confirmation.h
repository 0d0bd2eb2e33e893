// The refusal of a request that would lose data, which the same request with confirm=1 overrides.
#pragma once

#include <string>

#include "api/api.h"

namespace hs {

// Status 409. Its error has "confirm": true, by which a client knows that it may ask a person. `losses` must name all that
// confirm=1 gives up.
ApiResponse Unconfirmed(const std::string& losses, ReasonCode code = {});

}  // namespace hs
