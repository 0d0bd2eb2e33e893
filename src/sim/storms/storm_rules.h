// The rules by which the runs of a drawn site are judged. They read only what its visitors see (docs/internals/STORMS.md).
#pragma once

#include <string>

#include "sim/storms/storm_run.h"
#include "sim/storms/storm_site.h"

namespace hs::sim {

// Returns whether the site misses a target of docs/RESULTS.md. Many do, and the figure counts them.
// `without` is its run without limits.
bool MissesTarget(const StormSite& site, const StormOutcome& with, const StormOutcome& without);

// Returns whether this is a site of the usual user, in an upset for which every seed must pass BrokenRule.
bool IsUsualStormSite(const StormSite& site);

// Returns how a usual site was failed, or nothing.
std::string BrokenRule(const StormSite& site, const StormOutcome& with, const StormOutcome& without);

}  // namespace hs::sim
