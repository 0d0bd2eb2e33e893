#include "core/control/page_cost.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace hs {
namespace {

constexpr double kBackgroundWindow = 15, kUseMeasuredAfter = 2;  // seconds
constexpr double kProcessorSpare = 0.75, kRequestsPart = 0.25;   // shares of the cores

}  // namespace

void PageCost::Learn(double seconds, const LimitTick& tick) {
  // An idle box looks seldom, and the use is that of the last second.
  const double measured = std::min(seconds, 1.0), fade = std::exp(-seconds / kCalmMemory);
  used_ = used_ * fade + tick.cores * measured;
  measured_ = measured_ * fade + measured;
  normal_ = normal_ * fade + tick.answers.normal;
  window_ += seconds;
  if (window_ > kBackgroundWindow) {
    window_ = 0;
    fewest_before_ = std::exchange(fewest_, tick.cores);
  }
  fewest_ = std::min(fewest_, tick.cores);
}

double PageCost::Share() const {
  const double background = std::min(fewest_, fewest_before_);
  return normal_ > 0 ? std::clamp((used_ - background * measured_) / normal_, 0.0, 1.0) : 1;
}

double PageCost::RateMost(const LimitTick& tick, double queued) const {
  const double computing = Share() * tick.usual;
  // A port's pages use the processor without being counted here.
  const bool is_known = !tick.is_bypassed && tick.cores_most > 0 && normal_ > 0 && computing > 0;
  const bool is_refuted = queued >= kUseMeasuredAfter && tick.cores < kProcessorSpare * tick.cores_most;
  return is_known && !is_refuted ? tick.cores_most / computing : std::numeric_limits<double>::infinity();
}

bool PageCost::FillsProcessor(const LimitTick& tick, double workers) const {
  // If background work fills it, further requests would take it from that work.
  return IsProcessorFull(tick.cores, tick.cores_most) && workers * Share() >= kRequestsPart * tick.cores;
}

}  // namespace hs
