#include "core/health/memory_growth.h"

namespace hs {

void MemoryGrowth::Push(const MemorySample& sample) {
  Mark& mark = marks_.emplace_back(Mark{sample.level.FreeBytes(), {}});
  for (const MemoryUser& user : sample.users) mark.used_bytes[user.run] = user.used_bytes.value_or(0);
}

void MemoryGrowth::Restart(const MemorySample& sample) {
  marks_.clear();
  Push(sample);
}

void MemoryGrowth::Add(Time now, const MemorySample& sample) {
  const std::uint64_t free = sample.level.FreeBytes();
  if (!marks_.empty() && marks_.back().free_bytes > free) {
    if (marks_.back().free_bytes - free < sample.level.StepBytes()) return;
    fell_at_ = now;
  }
  while (!marks_.empty() && marks_.back().free_bytes <= free) marks_.pop_back();
  Push(sample);
  while (marks_.size() > 1 && marks_[1].free_bytes >= free + sample.level.total_bytes / 10)
    marks_.pop_front();
}

MemoryGrowth::Taken MemoryGrowth::Until(const MemorySample& sample) const {
  Taken taken;
  if (marks_.empty()) return taken;
  const Mark& first = marks_.front();
  for (const auto& [run, bytes] : first.used_bytes) taken.by_work -= static_cast<std::int64_t>(bytes);
  for (const MemoryUser& user : sample.users) {
    const auto used = static_cast<std::int64_t>(user.used_bytes.value_or(0));
    const auto before = first.used_bytes.find(user.run);
    taken.by_run[user.run] =
        used - (before == first.used_bytes.end() ? 0 : static_cast<std::int64_t>(before->second));
    taken.by_work += used;
  }
  taken.by_others = static_cast<std::int64_t>(first.free_bytes) -
                    static_cast<std::int64_t>(sample.level.FreeBytes()) - taken.by_work;
  return taken;
}

}  // namespace hs
