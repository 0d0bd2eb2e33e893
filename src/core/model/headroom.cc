#include "core/model/headroom.h"

#include <algorithm>

namespace hs {
namespace {

// The peak that is assumed for work until it is measured. It spreads and paces such work, and never keeps
// needed work from starting.
constexpr std::uint64_t kUnmeasuredBytes = 256 << 20;

std::int64_t SignedBytes(std::uint64_t bytes) {
  return static_cast<std::int64_t>(std::min(bytes, kMemoryBytesMax));
}

std::uint64_t AtLeastZero(std::int64_t amount) { return amount < 0 ? 0 : static_cast<std::uint64_t>(amount); }

}  // namespace

void Headroom::Sum::Add(const Resources& resources, std::int64_t sign) {
  cpu += sign * resources.cpu_millicores;
  memory += sign * SignedBytes(resources.memory_bytes);
}

Headroom::Headroom(const Capacity& capacity, const BoxUse& use, std::uint64_t system_bytes)
    : total_{capacity.cpu_millicores, SignedBytes(capacity.memory_bytes)},
      now_{0, SignedBytes(system_bytes)},
      is_measured_(use.IsMeasured()),
      knows_cpu_(use.IsMeasured() && use.cpu_millicores.has_value()) {
  if (is_measured_) {
    total_.memory = SignedBytes(use.memory_total_bytes);
    swap_free_bytes_ = SignedBytes(use.swap_free_bytes);
    now_ = {use.cpu_millicores.value_or(0), total_.memory - SignedBytes(use.memory_available_bytes)};
    for (const ReplicaUse& replica : use.replicas) now_.Add(replica.now, -1);
    now_.cpu = std::max<std::int64_t>(now_.cpu, 0);
  }
  system_bytes_ = AtLeastZero(now_.memory);
  peak_ = {now_.cpu, SignedBytes(system_bytes_)};
}

Charge Headroom::ChargeOf(const Footprint& work, const ReplicaStatus* status, const ReplicaUse* use) const {
  if (status != nullptr && status->state == ReplicaState::kDone) return {};
  Charge charge{use == nullptr ? Resources{} : use->now, work.estimate};
  const bool has_started = status != nullptr && status->state != ReplicaState::kPreparing &&
                           status->state != ReplicaState::kStarting &&
                           status->state != ReplicaState::kBackoff;
  if (!has_started || use == nullptr || use->usual_bytes == 0 || use->now.memory_bytes == 0) {
    charge.now = {work.estimate.cpu_millicores, std::max(charge.now.memory_bytes, work.usual_bytes)};
    // A replica that keeps crashing may never be measured.
    if (!work.IsMeasured() && (status == nullptr || status->restarts == 0))
      charge.peak.memory_bytes =
          std::max(charge.peak.memory_bytes, std::min(kUnmeasuredBytes, total_bytes() / 2));
  } else if (status->restarts > 0 || status->state == ReplicaState::kStopping) {
    // It may still be growing back, or it has freed memory that its successor will take.
    charge.now.memory_bytes = std::max(charge.now.memory_bytes, use->usual_bytes);
  }
  charge.peak.memory_bytes = std::max(charge.peak.memory_bytes, charge.now.memory_bytes);
  return charge;
}

void Headroom::Add(const Charge& charge) {
  now_.Add(charge.now, 1);
  peak_.Add(charge.peak, 1);
}

void Headroom::Remove(const Charge& charge) {
  now_.Add(charge.now, -1);
  peak_.Add(charge.peak, -1);
}

// The estimates have margins of their own, so the box's floor is not added to them.
std::int64_t Headroom::LeftNowBytes(Urgency urgency) const {
  const std::int64_t left = total_.memory - now_.memory;
  const std::int64_t floor = SignedBytes(MemoryFloorOf(total_bytes()));
  if (urgency == Urgency::kOptional) return std::min(left - floor, LeftAtPeakBytes());
  return left + swap_free_bytes_ - (urgency == Urgency::kNeeded ? floor : 0);
}

std::uint64_t Headroom::FreeBytes(Urgency urgency) const {
  return total_.memory == 0 ? kMemoryBytesMax : AtLeastZero(LeftNowBytes(urgency));
}

std::uint64_t Headroom::MissingBytes(const Footprint& work, Urgency urgency) const {
  if (total_.memory == 0) return 0;
  const std::uint64_t bytes =
      urgency == Urgency::kOptional ? ChargeOf(work).peak.memory_bytes : work.usual_bytes;
  return bytes == 0 ? 0 : AtLeastZero(SignedBytes(bytes) - LeftNowBytes(urgency));
}

Headroom::Shares Headroom::SharesOf(Sum sum, const Resources& more) const {
  sum.Add(more, 1);
  const auto permille = [](std::int64_t part, std::int64_t whole) {
    return whole == 0 ? 0 : AtLeastZero(part) * 1000 / AtLeastZero(whole);
  };
  return {permille(sum.cpu, total_.cpu), permille(sum.memory, total_.memory)};
}

Headroom HeadroomOf(const Capacity& capacity, const NodeReport& report, const Footprints& footprints) {
  Headroom room(capacity, report.use);
  for (const ReplicaStatus& status : report.replicas) {
    const auto known = footprints.find(status.service);
    room.Add(room.ChargeOf(known == footprints.end() ? Footprint{} : known->second, &status,
                           report.use.Find(status.id)));
  }
  return room;
}

}  // namespace hs
