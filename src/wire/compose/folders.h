// Folders and files beside the compose file that services mount. Internal to compose/.
//
// Docker mounts the folder itself. Here there is no such folder on the other boxes, so its use decides what becomes of it:
// what services write to lives on as a volume, which receives what is in the folder; what they only read travels
// with the stack.
#pragma once

#include <span>
#include <vector>

#include "wire/compose/draft.h"

namespace hs::compose {

// Decides for all services at once, since one may write what another reads.
void SettleFolders(std::span<Draft> drafts);

// Returns the volumes of the folders whose mounts have `x-copies`, each once. Call it after SettleFolders.
std::vector<VolumeDeclaration> FolderVolumesWithCopies(std::span<const Draft> drafts);

}  // namespace hs::compose
