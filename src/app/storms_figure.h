// `homeostat sim --storms`: runs drawn sites with and without overload control, and prints what their visitors see.
#pragma once

#include <cstdint>

namespace hs {

// Returns the exit code: 1 if a usual site breaks a rule. `verbose` also lists the sites that miss a target, and `traces`
// prints each second of the run with overload control.
int RunStormsFigure(std::uint64_t first_seed, std::uint64_t count, bool verbose, bool traces);

}  // namespace hs
