#include "core/control/open_levels.h"

#include <algorithm>

namespace hs {

void OpenLevels::Record(double now, double open) {
  double since = now;
  for (; !levels_.empty() && levels_.back().open >= open; levels_.pop_back()) since = levels_.back().since;
  if (open > 0) levels_.push_back({since, open});
  // No question goes further back than a minute.
  if (levels_.size() > 1 && now - levels_[1].since > 60) levels_.erase(levels_.begin());
}

double OpenLevels::Standing(double now, double seconds) const {
  const auto younger = std::ranges::upper_bound(levels_, now - seconds, {}, &Level::since);
  return younger == levels_.begin() ? 0 : std::prev(younger)->open;
}

}  // namespace hs
