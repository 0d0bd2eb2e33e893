// Decides whether a program that moves a backup has stalled, from the work that the kernel counts for it.
//
// The size of a backup says little about its duration, so only progress counts. A program that waits for a store
// still renews its lock and retries requests. The thresholds lie above that.
#pragma once

#include <cstdint>
#include <optional>

#include "base/time.h"

namespace hs {

// Both count from the program's start.
struct ProgramWork {
  std::uint64_t io_bytes = 0;  // read and written, on disks and sockets
  Duration cpu = {};
};

class ProgressWatch {
 public:
  ProgressWatch(Time start, Duration stall_max) : stall_max_(stall_max), progress_at_(start) {}

  // Takes a measurement. `work` is absent if the kernel does not count it, and the program then has a day.
  bool HasStalled(Time now, const std::optional<ProgramWork>& work);

 private:
  Duration stall_max_;
  Time progress_at_;
  ProgramWork work_;  // at `progress_at_`
};

}  // namespace hs
