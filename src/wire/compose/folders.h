// Folders and files beside the compose file that services mount. Internal to compose/.
//
// Docker mounts the folder itself. Here there is no such folder on the other boxes, so its use decides what becomes of it:
// what services write to lives on as a volume, which receives what is in the folder; what they only read travels
// with the stack.
#pragma once

#include <span>

#include "wire/compose/draft.h"

namespace hs::compose {

// Decides for all services at once, since one may write what another reads.
void SettleFolders(std::span<Draft> drafts);

}  // namespace hs::compose
