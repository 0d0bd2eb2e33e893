// Which UDP flows of the kernel the rules would now lead elsewhere.
#pragma once

#include <set>

#include "runtime/network/flows.h"
#include "runtime/network/rules.h"

namespace hs {

bool LeadDatagramsAlike(const Rules& a, const Rules& b);

// `own`: the addresses of the box. `before`: the rules until now, as far as they are known.
bool IsStale(const UdpFlow& flow, const std::set<IpAddress>& own, const Rules& before, const Rules& rules);

// After the kernel has got `rules`.
void ForgetStaleUdpFlows(const Rules& before, const Rules& rules);

}  // namespace hs
