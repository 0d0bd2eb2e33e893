// x-survive: which services have it, and what of their data it does not protect. Internal to compose/.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "wire/compose/draft.h"

namespace hs::compose {

// 0 or 1; a problem and 0 for anything else.
std::uint32_t ReadSurvive(Reader& reader, const Spot& spot);

// Once the mounts of all services are known. `for_all`: the key at the top of the file, where that says 1.
void FinishSurvive(std::vector<Draft>& drafts, const std::optional<Spot>& for_all);

}  // namespace hs::compose
