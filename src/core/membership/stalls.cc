#include "core/membership/stalls.h"

#include <algorithm>
#include <utility>

namespace hs {

void Stalls::Checked(Time now, NodeId member, bool accepted) {
  Check& check = checks_.try_emplace(member, Check{now, now}).first->second;
  check.last = now;
  check.accepted = accepted;
}

bool Stalls::MayExplain(Time now, NodeId member) const {
  const auto is_fresh = [now](const Check& check) { return now - check.last < kCheckLife; };
  const auto is_stalled = [&](const Check& check) {
    return is_fresh(check) && check.accepted && now - check.first < kLongest;
  };
  const auto own = checks_.find(member);
  if (own != checks_.end() && is_fresh(own->second) && !is_stalled(own->second)) return false;
  const auto stalled =
      std::ranges::count_if(checks_, [&](const auto& entry) { return is_stalled(entry.second); });
  return std::cmp_greater_equal(stalled, kMany);
}

}  // namespace hs
