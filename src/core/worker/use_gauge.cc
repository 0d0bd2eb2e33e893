#include "core/worker/use_gauge.h"

#include <algorithm>
#include <utility>

#include "core/model/estimate.h"
#include "core/model/sleep.h"

namespace hs {
namespace {

constexpr Duration kCpuMeanOver = 20s;  // the time constant: the last minute makes up 95 % of a mean
constexpr Duration kRecentCpuOver = 5s;
constexpr Duration kCpuPublishedEvery = 30s;
constexpr Duration kUseRefreshedEvery = 10min;
// A full box kills and a busy one is only slow, so memory is relieved sooner.
constexpr Duration kMemoryTightAfter = 20s;
constexpr Duration kCpuTightAfter = 60s;

void MoveMean(double& mean, double sample, Duration interval, Duration over) {
  mean += (sample - mean) * (interval >= over ? 1 : ToSeconds(interval) / ToSeconds(over));
}

bool DiffersBy(std::uint64_t a, std::uint64_t b, std::uint64_t step) {
  return std::max(a, b) - std::min(a, b) > step;
}

bool IsTight(double millicores, const Capacity& capacity) {
  return capacity.cpu_millicores > 0 &&
         millicores * 1000 >= static_cast<double>(kTightPermille * capacity.cpu_millicores);
}

// Updates since when a condition holds, and returns whether it has held for `patience`.
bool HasHeldFor(Time& since, Time now, bool holds, Duration patience) {
  since = holds ? std::min(since, now) : kNever;
  return holds && now - since >= patience;
}

}  // namespace

std::vector<ReplicaUse> UseGauge::FollowReplicas(Time now, const BoxUse& sample, const Capacity& capacity,
                                                 const std::vector<ReplicaStatus>& statuses,
                                                 const std::vector<DesiredService>& services) {
  std::map<ReplicaId, Replica> gone = std::exchange(replicas_, {});
  std::vector<ReplicaUse> uses;
  const bool is_box_full = IsTight(sample.cpu_millicores.value_or(0), capacity);
  for (const ReplicaStatus& status : statuses) {
    const ReplicaUse* measured = sample.Find(status.id);
    const bool is_known = measured != nullptr || gone.contains(status.id);
    if (status.state == ReplicaState::kDone ? !HasSucceeded(status) : !is_known) continue;
    replicas_.insert(gone.extract(status.id));
    Replica& replica = replicas_[status.id];
    replica.is_adopted = replica.is_adopted || now == began_;
    if (HasSucceeded(status)) {  // A run cannot finish without its peak.
      uses.push_back({status.id, {}, replica.highest_bytes});
      continue;
    }
    const std::uint64_t bytes =
        measured == nullptr ? 0 : std::max<std::uint64_t>(measured->now.memory_bytes, 1);
    replica.highest_bytes = std::max(replica.highest_bytes, bytes);
    const double millicores = measured == nullptr ? 0 : measured->now.cpu_millicores;
    MoveMean(replica.cpu_millicores, millicores, now - sampled_at_, kCpuMeanOver);
    const DesiredService* service = FindDesired(services, status.service);
    const double share =
        ShareOfThread(millicores / 1000, service == nullptr ? Limits{} : service->spec.limits);
    if (measured != nullptr && status.state == ReplicaState::kRunning) {
      if (!replica.usual) {
        const UseHistory stored = service == nullptr ? UseHistory{} : service->use;
        replica.usual.emplace(
            now, stored.usual_bytes,
            replica.is_adopted && stored.version == status.spec && bytes >= stored.usual_bytes);
      }
      replica.usual->RecordSample(now, bytes);
    }
    uses.push_back({status.id,
                    {static_cast<std::uint32_t>(replica.cpu_millicores), bytes},
                    replica.usual ? replica.usual->bytes() : 0,
                    replica.computing.Step(now, share, is_box_full)});
  }
  // The next move waits until the means of both boxes show the effect of this one.
  for (const auto& [id, replica] : gone) {
    if (replica.cpu_millicores * 20 > recent_cpu_millicores_) cpu_tight_since_ = kNever;
  }
  std::ranges::sort(uses, {}, &ReplicaUse::id);
  return uses;
}

// The system's part is averaged by itself, so a replica that has left is out of the box's mean at once.
void UseGauge::FollowCpu(Time now, const BoxUse& sample, const Capacity& capacity, BoxUse& use) {
  use.cpu_millicores.reset();
  if (!sample.cpu_millicores || capacity.cpu_millicores == 0) return;
  double system = *sample.cpu_millicores;
  MoveMean(recent_cpu_millicores_, system, now - sampled_at_, kRecentCpuOver);
  for (const ReplicaUse& replica : sample.replicas) system -= replica.now.cpu_millicores;
  MoveMean(system_cpu_millicores_, std::max(system, 0.0), now - sampled_at_,
           std::min(kCpuMeanOver, now - began_));
  use.is_cpu_tight =
      HasHeldFor(cpu_tight_since_, now, IsTight(recent_cpu_millicores_, capacity), kCpuTightAfter);
  if (now - began_ < kCpuPublishedEvery) return;
  auto millicores = static_cast<std::uint32_t>(system_cpu_millicores_);
  for (const ReplicaUse& replica : use.replicas) millicores += replica.now.cpu_millicores;
  use.cpu_millicores = millicores;
}

// The less memory is free, the smaller is a change that matters.
bool UseGauge::HasMemoryChanged(const BoxUse& use) const {
  const std::uint64_t step = std::max(use.memory_total_bytes / 200, use.memory_available_bytes / 32);
  if (use.memory_total_bytes != published_.memory_total_bytes ||
      use.is_memory_tight != published_.is_memory_tight ||
      DiffersBy(use.memory_available_bytes, published_.memory_available_bytes, step) ||
      DiffersBy(use.swap_free_bytes, published_.swap_free_bytes, std::max(step, use.swap_free_bytes / 32)))
    return true;
  return std::ranges::any_of(use.replicas, [&](const ReplicaUse& replica) {
    const ReplicaUse* found = published_.Find(replica.id);
    const ReplicaUse before = found == nullptr ? ReplicaUse{} : *found;
    const std::uint64_t peak = replicas_.at(replica.id).published_max_bytes;
    const std::uint64_t noise = std::min<std::uint64_t>(step, 16 << 20);
    return replica.now.memory_bytes > peak + std::max(peak / 32, noise) ||
           DiffersBy(replica.now.memory_bytes, before.now.memory_bytes, step) ||
           (before.usual_bytes == 0 ? replica.usual_bytes > 0
                                    : DiffersBy(replica.usual_bytes, before.usual_bytes,
                                                std::max(before.usual_bytes / 16, noise)));
  });
}

bool UseGauge::HasComputingChanged(const BoxUse& use) const {
  return std::ranges::any_of(use.replicas, [this](const ReplicaUse& replica) {
    const ReplicaUse* before = published_.Find(replica.id);
    return replica.is_computing != (before != nullptr && before->is_computing);
  });
}

bool UseGauge::HasCpuChanged(const BoxUse& use, const Capacity& capacity) const {
  if (!use.cpu_millicores || !published_.cpu_millicores)
    return use.cpu_millicores != published_.cpu_millicores;
  const std::uint64_t step = capacity.cpu_millicores / (use.is_cpu_tight ? 20 : 10);
  return DiffersBy(*use.cpu_millicores, *published_.cpu_millicores, step) ||
         std::ranges::any_of(use.replicas, [&](const ReplicaUse& replica) {
           const ReplicaUse* before = published_.Find(replica.id);
           const std::uint32_t had = before == nullptr ? 0 : before->now.cpu_millicores;
           return DiffersBy(replica.now.cpu_millicores, had, std::max(had / 8, 50U));
         });
}

bool UseGauge::Step(Time now, const BoxUse& sample, const Capacity& capacity,
                    const std::vector<ReplicaStatus>& statuses, const std::vector<DesiredService>& services) {
  if (!sample.IsMeasured()) return false;
  if (!published_.IsMeasured()) began_ = sampled_at_ = refreshed_at_ = now;
  BoxUse use = sample;
  use.memory_available_bytes = std::min(use.memory_available_bytes, use.memory_total_bytes);
  use.replicas = FollowReplicas(now, sample, capacity, statuses, services);
  FollowCpu(now, sample, capacity, use);
  const bool is_tight = use.memory_available_bytes * 1000 <= (1000 - kTightPermille) * use.memory_total_bytes;
  use.is_memory_tight = HasHeldFor(memory_tight_since_, now, is_tight, kMemoryTightAfter);
  sampled_at_ = now;

  const bool refreshes = now - refreshed_at_ >= kUseRefreshedEvery;
  const std::uint64_t disk = use.disk_free_bytes.value_or(0);
  if (!refreshes && !HasMemoryChanged(use) && !HasComputingChanged(use) &&
      use.is_cpu_tight == published_.is_cpu_tight &&
      !DiffersBy(disk, published_.disk_free_bytes.value_or(0), std::max<std::uint64_t>(disk / 8, 16 << 20)) &&
      !(now - published_at_ >= kCpuPublishedEvery && HasCpuChanged(use, capacity)))
    return false;
  for (const ReplicaUse& replica : use.replicas) {
    std::uint64_t& peak = replicas_.at(replica.id).published_max_bytes;
    peak = std::max(refreshes ? 0 : peak, replica.now.memory_bytes);
  }
  if (refreshes) refreshed_at_ = now;
  published_at_ = now;
  return std::exchange(published_, use) != use;
}

}  // namespace hs
