// Stops a run of restic that has stalled, has reached its timeout, or is no longer wanted.
//
// restic first gets SIGINT, on which it removes its lock. It is killed only if it does not exit then.
#pragma once

#include <sys/types.h>

#include <stop_token>

#include "base/time.h"
#include "core/backup/progress_watch.h"

namespace hs {

class ResticSupervisor {
 public:
  // A `timeout` of zero is none.
  ResticSupervisor(Duration timeout, Duration stall_max, std::stop_token stop);

  // For RunOptions::supervise. `pid` leads a process group.
  bool operator()(pid_t pid);

  bool has_stalled() const { return has_stalled_; }
  bool has_timed_out() const { return has_timed_out_; }

 private:
  std::stop_token stop_;
  Time measure_at_;
  Time timeout_at_;
  Time kill_at_ = kNever;
  ProgressWatch progress_;
  bool has_stalled_ = false;
  bool has_timed_out_ = false;
};

}  // namespace hs
