// Exponential back-off: a delay that doubles with each failure, up to a limit. It draws no random numbers: a caller that
// wants jitter adds it.
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/time.h"

namespace hs {

// `first` doubled `doublings` times, and at most `longest`. For a caller that counts its failures itself.
constexpr Duration BackoffDelay(Duration first, Duration longest, std::int64_t doublings) {
  Duration delay = std::min(first, longest);
  for (; doublings > 0 && delay < longest; --doublings) delay = delay > longest / 2 ? longest : 2 * delay;
  return delay;
}

class Backoff {
 public:
  constexpr Backoff(Duration first, Duration longest) : first_(first), longest_(longest) {}

  // The delay after one more failure.
  constexpr Duration Next() { return BackoffDelay(first_, longest_, failures_++); }
  constexpr void Reset() { failures_ = 0; }

 private:
  Duration first_;
  Duration longest_;
  std::int64_t failures_ = 0;
};

}  // namespace hs
