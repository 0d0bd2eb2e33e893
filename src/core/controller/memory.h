// What outlives a loss of control: a node that controls again goes on from here, and a stand-by needs some of it before
// its election.
#pragma once

#include <map>
#include <set>

#include "core/control/start_times.h"
#include "core/model/messages.h"
#include "core/placement/fault_tracker.h"
#include "core/placement/health_watch.h"
#include "core/placement/move_tracker.h"
#include "core/placement/sick_tracker.h"

namespace hs {

struct ControlMemory {
  explicit ControlMemory(const Tunables& tunables) : moves(tunables) {}

  MoveTracker moves;            // which services must not be moved again soon
  FaultTracker faults;          // on which boxes which versions do not start
  SickTracker sick;             // which sick replicas were replaced
  HealthWatch health;           // since when replicas have been ailing
  std::set<SpecHash> on_trial;  // PlanDraft::on_trial
  StartTimes starts;            // how long services take to start
  Time minority_seen_at{};      // last, while this node controlled
  // The last reports of boxes that died, which are on the board no more: a successor wants to know which version
  // worked there.
  std::map<NodeId, Record> last_words;
};

}  // namespace hs
