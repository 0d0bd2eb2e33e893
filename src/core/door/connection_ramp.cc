#include "core/door/connection_ramp.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

// Each spare place is a handshake in the next stall, and a few of those make the stall longer.
constexpr std::int64_t kRampSpareMin = 2;
// So many waiting requests get a connection at once, if slow requests hold all others.
constexpr std::int64_t kRampStep = 24;
constexpr Duration kRampPeriod = 4s;  // No handshake takes longer (DoorConfig::connect_timeout).

}  // namespace

std::uint32_t ConnectionRamp::Step(Time now, const RampSample& sample) {
  if (now >= period_ends_) {
    period_before_ = std::exchange(period_, {});
    period_ends_ = now + kRampPeriod;
  }
  const RampSample last = std::exchange(last_, sample);
  const std::int64_t begun = std::max<std::int64_t>(0, sample.begun - last.begun);
  period_.begun += begun;
  handshakes_ =
      std::clamp<std::int64_t>(handshakes_ + begun - std::max<std::int64_t>(0, sample.ended - last.ended), 0,
                               std::min(sample.under_way, period_.begun + period_before_.begun));
  const std::int64_t finished = sample.under_way - handshakes_;
  period_.peak = std::max(period_.peak, finished);
  const std::int64_t peak = std::max(period_.peak, period_before_.peak);
  // The connections of an earlier peak may be closed by now, as those of web sockets are.
  const std::int64_t most = finished + kRampAtRest;
  const std::int64_t wanted =
      sample.is_busy ? std::min(most, peak + std::max(kRampSpareMin, peak / 2)) : most;
  const std::int64_t step = handshakes_ == 0 ? std::clamp<std::int64_t>(sample.queued, 1, kRampStep) : 1;
  return static_cast<std::uint32_t>(std::max(wanted, sample.under_way + step));
}

}  // namespace hs
