#include "core/health/memory_suspects.h"

#include <algorithm>

namespace hs {
namespace {

// Longer than a day, so that a nightly query does not cost the database each night.
constexpr RemedyTerms kMemoryKillTerms{.relief = 36h, .suspension_first = 36h, .suspension_max = 7 * 24h};
constexpr Duration kLeakPausesFor = 10min;  // or for a quarter of the time in which it grew
constexpr Duration kKilledReplicaReturns = 10min;

std::uint64_t UsedAbove(const MemoryUser& user, std::uint64_t bytes) {
  return std::max(user.used_bytes.value_or(0), bytes) - bytes;
}

void LowerTo(std::optional<std::uint64_t>& least, std::uint64_t bytes) {
  least = std::min(least.value_or(bytes), bytes);
}

}  // namespace

bool MemorySuspects::RecordSample(Time now, const MemorySample& sample) {
  std::erase_if(runs_, [&](const auto& entry) {
    return std::ranges::count(sample.users, entry.first, &MemoryUser::run) == 0;
  });
  std::erase_if(kills_, [now](const auto& entry) { return entry.second.Uses(now) == 0; });
  CountKernelKills(now, sample);
  outside_bytes_ = sample.outside ? sample.outside->bytes : 0;
  bool rose = false;
  for (const MemoryUser& user : sample.users) {
    Run& run = runs_.try_emplace(user.run, Run{.started = now}).first->second;
    if (!sample.level.IsTight()) continue;
    const std::uint64_t used = user.used_bytes.value_or(0);
    if (run.peak_at == kNever || used >= run.peak_bytes + sample.level.StepBytes()) {
      run.peak_bytes = used;
      run.peak_at = now;
      rose = true;
    }
    if (now - run.started >= kMemorySettlesAfter) LowerTo(run.least_bytes, used);
    if (run.IsSettled(now)) LowerTo(run.settled_bytes, used);
  }
  return rose;
}

void MemorySuspects::CountKernelKills(Time now, const MemorySample& sample) {
  for (const MemoryUser& user : sample.users) {
    if (user.kind != WorkKind::kReplica) continue;
    const auto known = kernel_kills_.find(user.id);
    if (known != kernel_kills_.end() && user.kernel_kills > known->second.count) RecordKill(now, user);
    kernel_kills_[user.id] = {user.kernel_kills, now};
  }
  std::erase_if(kernel_kills_,
                [now](const auto& entry) { return now - entry.second.seen_at > kKilledReplicaReturns; });
}

void MemorySuspects::RecordBound(Time now, std::uint64_t used_bytes) {
  for (auto& [id, run] : runs_) {
    if (now - run.started >= kMemorySettlesAfter) LowerTo(run.least_bytes, used_bytes);
  }
}

void MemorySuspects::RecordKill(Time now, const MemoryUser& user) {
  // The kill of a surplus replica is no attempt to end a leak.
  if (user.kind == WorkKind::kReplica && !user.is_surplus)
    kills_.try_emplace(user.service, kMemoryKillTerms).first->second.RecordUse(now);
}

bool MemorySuspects::WasKilledInVain(Time now, const MemoryUser& user) const {
  const auto kill = kills_.find(user.service);
  return user.kind == WorkKind::kReplica && kill != kills_.end() && kill->second.IsSuspended(now);
}

std::uint64_t MemorySuspects::SettledBytes(Time now, const MemoryUser& user) const {
  return user.used_bytes.value_or(0) - (runs_.at(user.run).IsSettled(now) ? 0 : DemandBytes(user));
}

std::uint64_t MemorySuspects::DemandBytes(const MemoryUser& user) const {
  return UsedAbove(user, runs_.at(user.run).settled_bytes.value_or(0));
}

std::uint64_t MemorySuspects::BlamedBytes(Time now, const MemoryUser& holder,
                                          const MemoryUser& grower) const {
  const Run& run = runs_.at(holder.run);
  if (holder.run == grower.run || holder.priority > grower.priority ||
      (holder.keeps_data && !grower.keeps_data) || run.peak_at == kNever)
    return 0;
  const std::uint64_t excess = UsedAbove(holder, holder.reserved_bytes);
  const std::uint64_t gained = run.least_bytes ? std::min(excess, UsedAbove(holder, *run.least_bytes)) : 0;
  const bool spares_data = grower.keeps_data && !holder.keeps_data;
  if (!spares_data && 2 * holder.used_bytes.value_or(0) < grower.used_bytes.value_or(0)) return 0;
  const bool still_grows = now - run.peak_at <= std::max(kLeakPausesFor, (run.peak_at - run.started) / 4);
  std::uint64_t blamed = still_grows ? std::min(gained, excess / 3) : 0;
  if (spares_data) blamed = gained;
  if (!WasKilledInVain(now, grower)) return blamed;
  if (run.peak_at > kills_.at(grower.service).used_at()) blamed = gained;
  // Size alone is weak evidence. So that eviction is not repeated either, and a process outside of a similar size
  // is as likely a cause.
  const bool stands_out = excess >= 2 * outside_bytes_ && !WasKilledInVain(now, holder);
  if (excess >= 2 * grower.used_bytes.value_or(0) && (spares_data || stands_out))
    blamed = std::max(blamed, excess / 4);
  return blamed;
}

}  // namespace hs
