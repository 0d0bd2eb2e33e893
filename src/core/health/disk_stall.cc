#include "core/health/disk_stall.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace hs {
namespace {

// A longer time between two steps means that the process or the box was paused, which says nothing about the disk.
constexpr Duration kStallStepMax = 2s;
constexpr std::uint32_t kNoticeIncarnationsAhead = 100;

// Before Linux 6.3, device-mapper and md count a write when it starts. Its time is added at its end in every version.
bool CompletedWrite(const DiskCounters& before, const DiskCounters& after) {
  const std::uint64_t started = after.in_flight - std::min(after.in_flight, before.in_flight);
  return after.write_ms != before.write_ms || after.writes > before.writes + started;
}

}  // namespace

std::optional<DiskCounters> ParseDiskCounters(std::string_view text) {
  std::array<std::uint64_t, 9> fields{};
  for (std::uint64_t& field : fields) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
    const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), field);
    if (failure != std::errc()) return std::nullopt;
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  }
  if (fields[4] == 0) return std::nullopt;
  return DiskCounters{.writes = fields[4], .write_ms = fields[7], .in_flight = fields[8]};
}

bool DiskStall::Step(Time now, const DiskSample& sample) {
  const bool same_probe = sample.probe_waits && last_.probe_waits && sample.probes_done == last_.probes_done;
  const bool progress =
      sample.counters && last_.counters && CompletedWrite(*last_.counters, *sample.counters);
  stalled_ = same_probe && !progress ? stalled_ + std::min(now - stepped_, kStallStepMax) : Duration{};
  // Only the probe's own end shows that the file system works again.
  hung_ = (hung_ && same_probe) || stalled_ >= (sample.counters ? hung_after_ : 2 * hung_after_);
  last_ = sample;
  stepped_ = now;
  return hung_;
}

GossipMessage HungDiskNotice(const Member& self) {
  MemberMeta meta = *self.meta;
  meta.roles = {.door = meta.roles.door, .worker = meta.roles.worker, .disk = DiskFault::kHung};
  GossipMessage message{.body = News{}};
  message.updates.push_back(
      {.id = self.id,
       .boot_id = self.boot_id,
       .incarnation = {self.incarnation.boot, self.incarnation.counter + kNoticeIncarnationsAhead},
       .meta = std::move(meta)});
  return message;
}

}  // namespace hs
