// Plays a drawn site on the model of its doors, and records what its visitors see.
#pragma once

#include <string>
#include <vector>

#include "sim/storms/storm_site.h"

namespace hs::sim {

struct StormOutcome {
  // Whole visits in time. In an overload they are a share of the app's capacity, from the 5th second on. Otherwise they are
  // a share of the visitors, and each refusal of a listener counts as a further one who was not served.
  double served = 0;
  // The seconds from the upset's end until all visitors of 3 s are served at their first try.
  double normal_after = 0;
  double refused_at_end = 0;  // requests of the last 5 s, in which the usual visitors have come for 20 s
  std::vector<std::string> trace{};  // a line for each second
};

// `is_limited`: as in ModelledSite.
StormOutcome RunStormSite(const StormSite& site, bool is_limited, bool traces = false);

}  // namespace hs::sim
