// The routes that list, add, change and remove pools. No answer holds a pool's program or its ssh key.
#pragma once

#include <cstddef>

#include "api/routes.h"

namespace hs {

// Of the program, and of the key.
inline constexpr std::size_t kPoolTextBytesMax = 64 << 10;

ApiResult GetPools(const RouteCall& call);
// A pool that exists keeps what the body does not name.
ApiResult PutPool(const RouteCall& call);
ApiResult DeletePool(const RouteCall& call);

}  // namespace hs
