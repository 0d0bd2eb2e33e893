// Scales the time limits of mirrors and disks by the tunable mirror_patience, so that they keep their order.
#pragma once

#include <algorithm>

#include "base/time.h"

namespace hs {

inline constexpr Duration kMirrorPatienceUsual = 1500ms;

// `usual` is the limit at the default patience. No limit becomes shorter.
constexpr Duration WithPatience(Duration usual, Duration patience) {
  return usual * (std::max(patience, kMirrorPatienceUsual) / 1ms) / (kMirrorPatienceUsual / 1ms);
}

}  // namespace hs
