#include "core/control/service_limiter.h"

#include <algorithm>
#include <cmath>

namespace hs {
namespace {

// Returns what is left for the limit. Requests with places of their own that are still queued are about to leave the queue.
LimitTick WorkOf(const KindsTick& tick, const KindsShare& share, const RequestKinds& kinds) {
  double usual = kinds.usual();
  // A burst of a rare and slow kind cannot be answered in the usual time.
  if (tick.queued > 0 && share.slow.count > (tick.inside + tick.queued - share.places) / 3)
    usual = std::max(usual, share.slow.normal / std::max(1.0, share.slow.count));
  return {.answers = share.answers,
          .inside = std::max(0.0, tick.inside - share.places),
          .queued = std::clamp(std::floor(tick.inside + tick.queued - share.places), 0.0, tick.queued),
          .usual = usual,
          .computes = tick.Computes(),
          .shares_processor = kinds.SharesProcessor(),
          .is_bypassed = tick.IsBypassed(),
          .is_filled_by_port = tick.IsFilledByPort(),
          .is_new_work = share.is_new_work,
          .cores = tick.cores,
          .cores_most = tick.cores_most,
          .calm_share = tick.calm_share,
          .exempt = share.places,
          .quick = share.quick,
          .mistaken = share.mistaken,
          .boxes = tick.boxes};
}

// Returns what the room of the queue follows. Quick requests make no backlog.
QueueTick BacklogOf(const LimitTick& work, const KindsShare& share, bool open, DoorClients door) {
  if (share.lasting > 0) door.departures = 0;  // Clients also leave long polls.
  return {.completed = std::max(work.answers.Weight(work.usual), work.mistaken),
          .inside = work.inside,
          .queued = std::max(std::min(1.0, work.queued), work.queued - work.quick),
          .open = open,
          .works_for_port = work.is_bypassed && work.shares_processor,
          .usual = work.usual,
          .door = door};
}

}  // namespace

ServiceLimits ServiceLimiter::Step(Time now, const KindsTick& tick,
                                   std::span<const ReplicaRequests> replicas) {
  if (room_.room() < kRoomAtFirst) echo_ends_ = now + kOverloadEcho;
  ServiceLimits limits{.share = kinds_.Step(now, tick, now < echo_ends_ || limit_.is_guess())};
  KindsShare& share = limits.share;
  LimitTick work = WorkOf(tick, share, kinds_);
  work.refuses = room_.room() < kRoomAtFirst;
  work.has_refused = now < echo_ends_;
  // A replica that drains takes no part of the limit.
  work.replicas = static_cast<std::uint32_t>(
      std::max<std::ptrdiff_t>(1, std::ranges::count_if(replicas, &ReplicaRequests::serves)));
  const double limit = limit_.Step(now, work);
  limits.room = room_.Step(now, BacklogOf(work, share, limit_.open(), tick.door));
  share.plain = share.plain && work.inside < limit * 3 / 4;

  double queued_for_any = tick.queued;
  for (const ReplicaRequests& replica : replicas) queued_for_any -= replica.queued;
  for (const ReplicaRequests& replica : replicas) {
    // The door does not count open requests by replica and kind at once.
    const double queued = replica.queued + (replica.serves ? queued_for_any / work.replicas : 0);
    const double part = (replica.inside + queued) / std::max(1.0, tick.inside + tick.queued);
    const double for_work = std::ceil(std::max(limit / work.replicas, replica.queued > 0 ? limit * part : 0));
    // More streams may begin until the next look than have begun since the last one, most of all when they took every place.
    const double growth = queued > 0 && replica.new_streams >= for_work / 2 ? 8 : 2;
    const double places =
        for_work + std::round(part * share.places) + replica.streams + growth * replica.new_streams;
    limits.replicas.push_back(
        {static_cast<std::uint32_t>(places), part * share.lasting, part * share.overdue});
  }
  return limits;
}

}  // namespace hs
