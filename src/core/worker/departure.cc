#include "core/worker/departure.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

// Nothing ran here for this long, since the drain is known: no order to start something is still on its way.
constexpr Duration kQuietBeforeGoing = 500ms;
constexpr Duration kHandOverMax = 90s;

}  // namespace

bool Departure::Ask(bool at_once) {
  if (stage_ >= Stage::kStopping || (stage_ == Stage::kDraining && !at_once)) return false;
  stage_ = at_once ? Stage::kStopping : Stage::kDraining;
  return true;
}

bool Departure::WaitsForSuccessors(Time now) {
  draining_since_ = stage_ == Stage::kDraining ? std::min(draining_since_, now) : kNever;
  return draining_since_ != kNever && now <= draining_since_ + kHandOverMax;
}

Departure::Next Departure::Step(const Input& input) {
  if (input.removed && stage_ < Stage::kStopping) stage_ = Stage::kStopping;
  switch (stage_) {
    case Stage::kStaying:
    case Stage::kGone:
      return Next::kNothing;
    case Stage::kDraining:
      return StepDraining(input);
    case Stage::kStopping:
      return input.idle ? SayGoodbye() : Next::kStopWork;
  }
  return Next::kNothing;
}

Departure::Next Departure::StepDraining(const Input& input) {
  if (std::exchange(drain_seen_, input.drained) && !input.drained) {
    stage_ = Stage::kStaying;
    quiet_at_ = kNever;
    return Next::kStay;
  }
  const bool quiet = (input.idle || input.ended) && input.drained && !input.keeps_copy;
  if (!quiet) {
    quiet_at_ = kNever;
  } else if (quiet_at_ == kNever) {
    quiet_at_ = input.now + kQuietBeforeGoing;
  } else if (quiet_at_ <= input.now) {
    if (input.idle) return SayGoodbye();
    stage_ = Stage::kStopping;
    quiet_at_ = kNever;
    return Next::kStopWork;
  }
  return Next::kNothing;
}

Departure::Next Departure::SayGoodbye() {
  stage_ = Stage::kGone;
  quiet_at_ = kNever;
  return Next::kSayGoodbye;
}

}  // namespace hs
