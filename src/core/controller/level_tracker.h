// How many replicas of each service there are to be: moved by what is measured, granted by what there is.
//
// About once a second the region leader reads the loads and the counts, moves the level of each scaled service (control/levels.h) and
// shares out what quotas and boxes allow (control/share_out.h). What there is not enough for is withheld, and listed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/control/levels.h"
#include "core/control/sleep_tracker.h"
#include "core/control/start_times.h"
#include "core/model/event.h"
#include "core/model/load.h"
#include "core/worker/sight.h"

namespace hs {

class LevelTracker {
 public:
  // What was wanted before is carried on; what there is for it is looked at anew: the newest word may be of a part of
  // a cut in which there was nothing to grant.
  std::vector<Decision> Open(const Sight& sight);
  // With each round of measurements. `load`: the sums over all that were heard.
  std::vector<Decision> Step(const Sight& sight, const LoadReport& load, StartTimes& starts);
  // Before each plan, since a request cannot wait for the next measurement. Nothing: no service wakes or falls asleep.
  std::optional<std::vector<Decision>> Wake(const Sight& sight, StartTimes& starts);
  // Nothing was measured for 2 s: quotas come and go, and boxes with them.
  bool IsOverdue(Time now) const;

  // The documents changed; `asked`: when stacks did.
  void DocumentsChanged(const std::vector<DesiredService>* asked);

  const std::vector<ServiceLevel>& levels() const { return told_; }  // sorted by service
  const std::vector<Shortage>& withheld() const { return withheld_; }

 private:
  // Fills in `granted`, adds fixed services that cannot have all they ask for.
  std::vector<Decision> Grant(const Sight& sight, std::vector<ServiceLevel>& levels);
  // True: `verdicts_` have changed.
  bool JudgeSleep(const Sight& sight, StartTimes& starts, std::vector<Decision>& news);
  void ApplySleep(const Sight& sight, std::vector<ServiceLevel>& levels) const;

  Levels levels_;
  SleepTracker sleep_;
  SleepVerdicts verdicts_;
  std::vector<ServiceLevel> told_;
  std::vector<Shortage> withheld_;
  Time moved_at_{};
};

}  // namespace hs
