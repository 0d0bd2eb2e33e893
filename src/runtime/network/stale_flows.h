// Which flows of the kernel the rules would now lead elsewhere.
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
// A call that began while the rules were missing keeps its lack of a translation, so its repeated SYN would lead nowhere.
void ForgetUntranslatedCalls(const Rules& rules);

}  // namespace hs
