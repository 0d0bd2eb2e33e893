// A compose file that came as text alone, from the page: made into a stack on this node, as `deploy` does elsewhere.
//
// Like a letter without its enclosures. What stands in it is done; what it refers to, a folder beside it or an image that is
// yet to be built, only somebody who has that can send, and the answer says so.
#pragma once

#include <filesystem>
#include <string>

#include "api/api.h"
#include "runtime/image/bring.h"

namespace hs {

// {stack, warnings}: `stack` as PUT /v1/stacks takes it. 400 with all that is wrong, one a line. `local_images` has no `pushed`: the
// view says what was pushed. Blocks while a registry is asked.
ApiResponse ReadPasted(const ReadComposeCommand& command, const std::filesystem::path& scratch,
                       LocalImages local_images);

}  // namespace hs
