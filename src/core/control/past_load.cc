#include "core/control/past_load.h"

#include <algorithm>
#include <cmath>
#include <vector>

#include "base/check.h"

namespace hs {
namespace {

// About as long as the default safety keeps replicas after a jump.
constexpr std::size_t kLatelyLags = 15;
constexpr std::size_t kLatelyMin = 60;
constexpr std::size_t kLatelyMax = 300;
constexpr std::size_t kPairsMin = 60;  // of seconds, from which a correlation is believed

}  // namespace

PastLoad DescribePast(const std::deque<double>& loads, std::size_t lag) {
  HS_CHECK(!loads.empty());
  const std::vector<double> all(loads.begin(), loads.end());
  const auto seconds = static_cast<double>(all.size());
  const std::size_t lately = std::clamp(kLatelyLags * lag, kLatelyMin, kLatelyMax);
  PastLoad past;
  for (std::size_t i = 0; i < all.size(); ++i) {
    past.mean += all[i];
    past.highest = std::max(past.highest, all[i]);
    if (i + lately >= all.size()) past.highest_lately = std::max(past.highest_lately, all[i]);
  }
  past.mean /= seconds;
  double squares = 0, products = 0;
  for (std::size_t i = 0; i < all.size(); ++i) {
    squares += (all[i] - past.mean) * (all[i] - past.mean);
    if (i >= lag) products += (all[i] - past.mean) * (all[i - lag] - past.mean);
  }
  past.deviation = std::sqrt(squares / seconds);
  if (squares > 0 && all.size() > lag + kPairsMin)
    past.persistence = std::clamp(products / squares, 0.0, 1.0);
  return past;
}

}  // namespace hs
