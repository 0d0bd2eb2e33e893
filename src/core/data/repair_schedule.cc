#include "core/data/repair_schedule.h"

#include <algorithm>

namespace hs {
namespace {

constexpr Duration kUsualPause = 6h;
constexpr Duration kRetryFirst = 5s;  // where something could not be given
constexpr Duration kRetryMax = 300s;
// A recount of sole copies waits this many times as long as the last look took.
constexpr int kRecountRest = 50;
constexpr int kDrainRest = 4;             // the same for a drained box that still has objects
constexpr Duration kRefusedPause = 300s;  // a full box refuses again and again

}  // namespace

RepairSchedule::RepairSchedule(Time now) : due_(now), last_(now), retry_(kRetryFirst, kRetryMax) {}

void RepairSchedule::PlacesChanged(Time now) {
  retry_.Reset();
  retry_at_ = {};
  due_ = now + kRepairSettle;
}

void RepairSchedule::WantRecount(Time now) {
  awaits_recount_ = true;
  const Duration pause = recounts_.Take(now, 1) > 0 ? kRepairSettle : kRepairStep;
  due_ = std::min(due_, std::max(now + pause, last_ + kRecountRest * took_));
}

void RepairSchedule::StillDraining() {
  due_ = std::min(due_, last_ + std::max(kRetryFirst, kDrainRest * took_));
}

bool RepairSchedule::MayRetryRefused(Time now) const { return now > last_ + kRefusedPause; }

void RepairSchedule::Looked(Time began, Time ended, bool whole) {
  took_ = std::min(ended - began, kRetryMax / kRecountRest * 4);
  awaits_recount_ = false;
  last_ = ended;
  // A recount before the next retry does not lengthen the pauses.
  if (whole) retry_.Reset();
  if (!whole && last_ >= retry_at_) retry_at_ = last_ + retry_.Next();
  due_ = whole ? last_ + kUsualPause : retry_at_;
}

}  // namespace hs
