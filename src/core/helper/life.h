// Decides when a helper program is started, and when one that runs is replaced.
//
// A running process is adopted, even if an earlier agent started it. A process that exits is restarted at
// once if it had served and run for 1 s. Otherwise the delay between starts doubles from 250 ms to 10 s. The
// caller decides whether the program is needed.
#pragma once

#include "base/time.h"

namespace hs {

inline constexpr Duration kHelperPatience = 8s;
inline constexpr Duration kDiskHelperPatience = 30s;  // for a program that may wait for a busy disk

enum class HelperState {
  kAbsent,
  // The process is running, but is not known to serve: it was not probed, or is still starting.
  kRunning,
  kServing,
  kSilent,  // The process runs but does not answer. It is replaced when the patience ends.
  kUnfit,   // The process runs, and must be replaced.
};

struct HelperStep {
  bool ended = false;  // The process has exited by itself since the last step.
  bool stop = false;
  bool start = false;  // Start the program. If a stop is also requested, the stop comes first.
  friend bool operator==(const HelperStep&, const HelperStep&) = default;
};

class HelperLife {
 public:
  // `pause` is the minimum time from an exit to the next start. `patience` is how long a process may be silent.
  explicit HelperLife(Duration pause = {}, Duration patience = kHelperPatience)
      : pause_(pause), patience_(patience) {}

  // `seen` is the program's observed state. `child_runs` is true while the last started child process is
  // alive. If that process has not served yet, kAbsent is treated as kRunning, since it may still be
  // starting.
  HelperStep Step(Time now, HelperState seen, bool child_runs);
  // Records an attempt to start the program. `runs` is false if it failed.
  void Started(Time now, bool runs);
  // Call this when the program is not needed. It clears the back-off for the next start.
  void Reset() { *this = HelperLife(pause_, patience_); }
  // Returns the number of consecutive start attempts, which sets the back-off. The count is reset when a
  // process ends after it has served and run for at least 1 s.
  int starts() const { return starts_; }

 private:
  Duration pause_;
  Duration patience_;
  bool runs_ = false;    // The process ran at the last step.
  bool served_ = false;  // The process has served since its start.
  int starts_ = 0;
  Time started_at_{};
  Time next_start_{};
  Time silent_since_ = kNever;
};

}  // namespace hs
