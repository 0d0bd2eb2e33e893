// `homeostat sim --compose FILE --trace CSV --pool MAX`: box-hours against missing capacity.
#pragma once

#include <string>

#include "app/rehearse.h"
#include "sim/load/rehearsal.h"

namespace hs {

// The table, or with `words.json` its rows.
Result<std::string> PoolRehearsalText(const RehearseWords& words, const sim::RehearsalOptions& options);

}  // namespace hs
