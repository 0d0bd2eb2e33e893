#include "core/health/memory_guard.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/size_text.h"
#include "core/health/memory_order.h"

namespace hs {
namespace {

constexpr double kFillBytesPerSecond = 1 << 30;  // a leak up to this speed is seen before the floor
constexpr double kStallShare = 0.3;
constexpr Duration kStallPatience = 3s;
constexpr std::uint64_t kNearFloors = 3;  // within so many floors a stall is for want of memory
constexpr Duration kFallsLately = 60s;
constexpr Duration kEvictionPatience = 5s;
constexpr Duration kTroublePatience = 2s;  // memory of a process that ends belongs to nobody for a moment
constexpr Duration kExcuseLasts = 5min;    // longer than a replica's back-off

std::uint64_t TakenBytes(const MemoryLevel& level) {
  return level.total_bytes - std::min(level.total_bytes, level.available_bytes);
}

// A smaller process outside is not worth the kernel's choice.
std::uint64_t LargeBytes(const MemoryLevel& level) { return level.total_bytes / 10; }

std::int64_t HeldByOthers(const MemorySample& sample) {
  std::uint64_t accounted = sample.level.FreeBytes();
  for (const MemoryUser& user : sample.users) accounted += user.used_bytes.value_or(0);
  return -static_cast<std::int64_t>(accounted);
}

// Of the largest replica of each.
std::map<std::string, std::uint64_t> SizesOfServices(const MemorySample& sample) {
  std::map<std::string, std::uint64_t> sizes;
  for (const MemoryUser& user : sample.users) {
    if (user.kind != WorkKind::kBackup)
      sizes[user.service] = std::max(sizes[user.service], user.used_bytes.value_or(0));
  }
  return sizes;
}

// Whether free memory is too small for a service to regain its size in `former`, or else its reservation.
bool LacksRoomToReturn(const MemorySample& sample, std::map<std::string, std::uint64_t> former) {
  for (const MemoryUser& user : sample.users) former.try_emplace(user.service, user.reserved_bytes);
  std::map<std::string, std::uint64_t> sizes = SizesOfServices(sample);
  const MemoryLevel& level = sample.level;
  return std::ranges::any_of(former, [&](const auto& entry) {
    const std::uint64_t lost = entry.second - std::min(entry.second, sizes[entry.first]);
    return lost >= level.StepBytes() && lost + level.FloorBytes() > level.FreeBytes();
  });
}

// A first copy that has shrunk, as it does while it ends, counts with its former size.
bool IsSecondCopy(const MemoryUser& copy, const MemorySample& sample, const MemoryGrowth::Taken& taken) {
  return std::ranges::any_of(sample.users, [&](const MemoryUser& first) {
    if (&first == &copy || first.service != copy.service || !(first.is_surplus || copy.is_surplus))
      return false;
    const auto lost = static_cast<std::uint64_t>(std::max<std::int64_t>(0, -taken.by_run.at(first.run)));
    return copy.used_bytes <= first.used_bytes.value_or(0) + lost + sample.level.FloorBytes() / 4;
  });
}

std::string EvictionWords(const MemoryUser& user, std::int64_t grown_bytes, const MemoryLevel& level) {
  std::string words = "the box had " + SizeText(level.available_bytes) + " of " +
                      SizeText(level.total_bytes) + " of memory left";
  if (level.FreeBytes() >= level.FloorBytes()) words += " and was stalled by memory pressure";
  words += "; it used " + SizeText(user.used_bytes.value_or(0)) + ", with " +
           (user.reserved_bytes == 0 ? "nothing" : SizeText(user.reserved_bytes)) +
           " reserved and priority " + std::to_string(user.priority);
  if (std::cmp_greater_equal(grown_bytes, level.StepBytes()))
    words += ", and had just grown by " + SizeText(static_cast<std::uint64_t>(grown_bytes));
  return words;
}

}  // namespace

Duration MemoryGuard::Pause(const MemoryLevel& level) {
  const std::uint64_t above = level.available_bytes - std::min(level.available_bytes, level.FloorBytes());
  const auto ms = static_cast<std::int64_t>(1000 * static_cast<double>(above) / kFillBytesPerSecond);
  return std::clamp<Duration>(std::chrono::milliseconds(ms), 50ms, 1s);
}

bool MemoryGuard::IsShort(Time now, const MemoryLevel& level) const {
  const bool stalls = stalls_since_ != kNever && now - stalls_since_ >= kStallPatience;
  return level.FreeBytes() < level.FloorBytes() ||
         (stalls && level.available_bytes < kNearFloors * level.FloorBytes());
}

bool MemoryGuard::Wants(Time now, const MemoryLevel& level) {
  if (now - stall_read_at_ >= 1s) {
    const bool stalls =
        stalled_seconds_ && level.stalled_seconds &&
        *level.stalled_seconds - *stalled_seconds_ >= kStallShare * ToSeconds(now - stall_read_at_);
    stalls_since_ = stalls ? std::min(stalls_since_, stall_read_at_) : kNever;
    stalled_seconds_ = level.stalled_seconds;
    stall_read_at_ = now;
  }
  if (!level.IsTight()) suspects_.RecordBound(now, TakenBytes(level));
  if (!level.IsTight() && (!baseline_ || now - baseline_->since >= kExcuseLasts))
    baseline_ = {TakenBytes(level), now, {}};
  if (!sampled_ || level.IsTight() != sampled_->IsTight()) return true;
  if (!level.IsTight()) return false;
  const std::uint64_t free = level.FreeBytes();
  const std::uint64_t before = sampled_->FreeBytes();
  if (std::max(free, before) - std::min(free, before) >= level.StepBytes()) return true;
  if (free < level.FloorBytes() && before >= level.FloorBytes()) return true;
  const bool watchful =
      IsShort(now, level) || excuse_ || trouble_ || sampled_at_ < rose_at_ + kMemorySettlesAfter;
  return now - sampled_at_ >= (watchful ? 1s : 60s);
}

// Keeps up with the users that are there, and with the end of an excuse.
void MemoryGuard::Follow(Time now, const MemorySample& sample) {
  const auto is_gone = [&](const auto& entry) {
    return std::ranges::find(sample.users, entry.first, &MemoryUser::run) == sample.users.end();
  };
  std::erase_if(evicted_, is_gone);
  if (suspects_.RecordSample(now, sample)) rose_at_ = now;
  if (excuse_) {
    const bool freed =
        sample.level.IsTight() &&
        std::cmp_greater_equal(excuse_->others_bytes - HeldByOthers(sample), sample.level.FloorBytes());
    if (freed || now - excuse_->short_at >= kExcuseLasts) excuse_.reset();
  }
  if (!sample.level.IsTight()) {
    growth_ = {};
    return;
  }
  growth_.Add(now, sample);
}

// A process outside can fill the box between two samples. The kernel has then killed work, and the box never looked short.
void MemoryGuard::FollowOutside(Time now, const MemorySample& sample) {
  const MemoryLevel& level = sample.level;
  if (excuse_ && excuse_->intruder) {
    const bool stays = level.IsTight() ? sample.outside && sample.outside->pid == excuse_->intruder->pid
                                       : TakenBytes(level) >= excuse_->intruder->bytes;
    if (!stays) excuse_->intruder.reset();
  }
  if (!level.IsTight() || !sample.outside) return;
  const std::uint64_t bytes = sample.outside->bytes;
  std::map<std::string, std::uint64_t> sizes = SizesOfServices(sample);
  const bool intrudes =
      baseline_ && bytes >= baseline_->outside_bytes + LargeBytes(level) &&
      ((excuse_ && excuse_->outside) || LacksRoomToReturn(sample, baseline_->service_bytes));
  if (intrudes) {
    for (const auto& [service, size] : baseline_->service_bytes)
      sizes[service] = std::max(sizes[service], size);
    if (!excuse_) excuse_ = Excuse{.kept_bytes = sizes};
    excuse_->outside = true;
    excuse_->others_bytes = HeldByOthers(sample);
    excuse_->short_at = now;
  }
  if (excuse_ && (intrudes || excuse_->intruder)) excuse_->intruder = sample.outside;
  if (intrudes || !baseline_ || now - baseline_->since >= kExcuseLasts) baseline_ = {bytes, now, {}};
  baseline_->outside_bytes = std::min(baseline_->outside_bytes, bytes);
  baseline_->service_bytes = std::move(sizes);
}

std::uint64_t MemoryGuard::KeptBytes(const MemoryUser& user, const MemoryLevel& level) const {
  if (!excuse_ || !excuse_->kept_bytes.contains(user.service)) return user.reserved_bytes;
  return std::max(user.reserved_bytes, excuse_->kept_bytes.at(user.service) + level.StepBytes());
}

std::optional<Eviction> MemoryGuard::Choose(Time now, const MemorySample& sample,
                                            const MemoryGrowth::Taken& taken) const {
  std::int64_t fastest = 1;
  for (const auto& [run, bytes] : taken.by_run) fastest = std::max(fastest, bytes);
  std::vector<EvictionCandidate> candidates;
  for (const MemoryUser& user : sample.users) {
    const bool grows = 2 * taken.by_run.at(user.run) >= fastest;
    if (evicted_.contains(user.run)) {
      if (grows) return std::nullopt;  // it does not end, and another's end would not change that
      continue;
    }
    const std::uint64_t kept = KeptBytes(user, sample.level);
    if (user.used_bytes.value_or(0) > kept) candidates.push_back({&user, *user.used_bytes - kept, grows});
  }
  const EvictionCandidate* first = FirstToEvict(candidates, sample.level.FloorBytes());
  if (first == nullptr) return std::nullopt;
  const MemoryUser& grower = *first->user;
  // A box that is always nearly full still needs backups and rollouts. The kernel kills a backup or a second copy first,
  // so waiting risks no needed replica.
  // It need not be the first to evict: the replica that an earlier step of the rollout started has grown too.
  const bool is_passing = std::ranges::any_of(sample.users, [&](const MemoryUser& user) {
    return 2 * taken.by_run.at(user.run) >= std::min(fastest, taken.by_work) &&
           !evicted_.contains(user.run) &&
           (user.kind == WorkKind::kBackup || IsSecondCopy(user, sample, taken));
  });
  if (is_passing && stalls_since_ == kNever && sample.level.FreeBytes() >= sample.level.FloorBytes() / 4)
    return std::nullopt;
  const MemoryUser* victim = &grower;
  const std::uint64_t demand = suspects_.DemandBytes(grower);
  std::uint64_t most = std::max(demand, sample.level.FloorBytes());
  // An excuse does not protect a holder: some work is evicted in any case.
  for (const MemoryUser& holder : sample.users) {
    const std::uint64_t blamed = suspects_.BlamedBytes(now, holder, grower);
    if (blamed < most || evicted_.contains(holder.run)) continue;
    most = blamed;
    victim = &holder;
  }
  if (auto instead = SpareNeeded(sample, *victim)) return instead;
  std::string cause = EvictionWords(*victim, taken.by_run.at(victim->run), sample.level);
  if (victim != &grower && grower.kind == WorkKind::kReplica) {
    cause += "; " + grower.service + " would normally be evicted first, but is spared since it needed only " +
             SizeText(demand) + " more";
    if (suspects_.WasKilledInVain(now, grower)) cause += ", and killing it earlier did not help";
  }
  return Eviction{*victim, std::move(cause)};
}

std::optional<Eviction> MemoryGuard::SpareNeeded(const MemorySample& sample, const MemoryUser& victim) const {
  std::vector<const MemoryUser*> others;
  for (const MemoryUser& user : sample.users) {
    if (!evicted_.contains(user.run)) others.push_back(&user);
  }
  const MemoryUser* instead = ExpendableInsteadOf(victim, others, sample.level);
  if (instead == nullptr) return std::nullopt;
  return Eviction{*instead, EvictionWords(*instead, 0, sample.level) + "; " +
                                (instead->is_surplus ? "a replica above its service's minimum" : "a backup") +
                                " is evicted before " + victim.service};
}

std::optional<Eviction> MemoryGuard::Relieve(Time now, const MemorySample& sample) {
  if (std::ranges::any_of(evicted_,
                          [now](const auto& entry) { return now - entry.second < kEvictionPatience; }))
    return std::nullopt;
  helpless_since_ = std::min(helpless_since_, now);
  if (excuse_) excuse_->short_at = now;
  const MemoryGrowth::Taken taken = growth_.Until(sample);
  const auto step = static_cast<std::int64_t>(sample.level.StepBytes());
  const bool is_low = sample.level.FreeBytes() < sample.level.FloorBytes();
  if (taken.by_work >= std::max(step, taken.by_others)) {
    // A stall of a box that was filled long ago has another cause.
    if (!is_low && !growth_.FellWithin(now, kFallsLately)) return std::nullopt;
    std::optional<Eviction> eviction = Choose(now, sample, taken);
    if (eviction) {
      evicted_[eviction->user.run] = now;
      suspects_.RecordKill(now, eviction->user);
      helpless_since_ = kNever;
    }
    return eviction;
  }
  // The kernel's counters show the end of large work up to some seconds late.
  if (std::cmp_greater_equal(-taken.by_work, sample.level.FloorBytes()) &&
      growth_.FellWithin(now, kEvictionPatience))
    return std::nullopt;
  if (excuse_ && taken.by_others < step) return std::nullopt;
  if (!excuse_) excuse_ = Excuse{.kept_bytes = SizesOfServices(sample), .short_at = now};
  excuse_->outside = taken.by_others >= step;
  excuse_->others_bytes = HeldByOthers(sample);
  growth_.Restart(sample);
  return std::nullopt;
}

void MemoryGuard::NameTrouble(Time now, const MemorySample& sample) {
  const bool outside = excuse_ && excuse_->outside;
  if (helpless_since_ == kNever || now - helpless_since_ < kTroublePatience) return;
  if (trouble_ && names_outside_ == outside) return;
  names_outside_ = outside;
  std::string words = "it is short of memory: " + SizeText(sample.level.available_bytes) + " of " +
                      SizeText(sample.level.total_bytes) + " are left. ";
  words += outside ? "The memory is used by processes that Homeostat does not manage, so nothing is evicted"
                   : "No workload is growing beyond its memory reservation, so nothing is evicted";
  if (sample.outside && sample.outside->bytes >= sample.level.FloorBytes()) {
    words += ". The largest other process is " + sample.outside->name + " (pid " +
             std::to_string(sample.outside->pid) + ") with " + SizeText(sample.outside->bytes);
  }
  trouble_ = Condition(std::move(words), {ReasonCode::kMemoryShort});
}

// With its usual scores all work would be killed before the process that takes the memory, again and again.
bool MemoryGuard::YieldsToOutside(Time now, const MemorySample& sample) const {
  const MemoryLevel& level = sample.level;
  if (!sample.outside || sample.outside->bytes < LargeBytes(level)) return false;
  const MemoryGrowth::Taken taken = growth_.Until(sample);
  const auto step = static_cast<std::int64_t>(level.StepBytes());
  if (taken.by_work >= std::max(step, taken.by_others)) return false;
  if (level.FreeBytes() < level.FloorBytes()) return excuse_ && excuse_->outside;
  return std::cmp_greater_equal(taken.by_others, level.FloorBytes()) &&
         growth_.FellWithin(now, kMemorySettlesAfter);
}

MemoryOrders MemoryGuard::Step(Time now, const MemorySample& sample) {
  sampled_ = sample.level;
  sampled_at_ = now;
  Follow(now, sample);
  FollowOutside(now, sample);
  MemoryOrders orders;
  if (IsShort(now, sample.level)) {
    orders.evict = Relieve(now, sample);
    NameTrouble(now, sample);
  } else {
    helpless_since_ = kNever;
    if (sample.level.FreeBytes() >= sample.level.FloorBytes() * 3 / 2) trouble_.reset();
  }
  const bool yields = YieldsToOutside(now, sample);
  if (yields) rose_at_ = now;  // the usual scores return when it stops growing
  for (const MemoryUser& user : sample.users) {
    std::uint64_t blamed = 0;
    if (user.used_bytes.value_or(0) >= sample.level.FloorBytes()) {
      for (const MemoryUser& other : sample.users)
        blamed = std::max(blamed, suspects_.BlamedBytes(now, user, other));
    }
    orders.scores[user.run] =
        yields ? KernelScoreBeside(user, *sample.outside, sample.level.total_bytes)
               : KernelScore(user, suspects_.SettledBytes(now, user), blamed, sample.level.total_bytes);
    const std::uint64_t kept = KeptBytes(user, sample.level);
    if (yields || !excuse_ || !excuse_->intruder || user.used_bytes.value_or(0) > kept) continue;
    MemoryUser regrown = user;  // it may be back at its size before the next sample
    regrown.largest_bytes = std::max(user.largest_bytes, kept);
    orders.scores[user.run] = KernelScoreBeside(regrown, *excuse_->intruder, sample.level.total_bytes);
  }
  RankExpendableFirst(sample, orders.scores);
  return orders;
}

}  // namespace hs
