// What one box does for the whole bus (BusReporter in core/bus/bus.h): it publishes the cluster's events, and counts
// the messages that services scale by. Both go to the server of this box. Runs on the agent's loop.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/logs/event_tail.h"
#include "runtime/bus/nats_config.h"
#include "runtime/bus/side_call.h"
#include "runtime/bus/subject_counter.h"

namespace hs {

class BusReporting {
 public:
  // `has_server`, `reports`: of this box. A box with a server follows the events, so that it can take over.
  void Look(const NodeView& view, const BusSettings& settings, bool has_server, bool reports);
  // Once a second: `metric` of each service whose subject was counted since the last call. Sorted.
  std::vector<ServiceLoad> TakeLoads();

 private:
  void Publish(const std::string& address, const BusLogin& login);

  std::optional<EventTail> tail_;
  std::vector<Event> unsent_;
  SideCall<bool> sending_;
  bool reported_ = false;                           // at the last look
  std::map<std::string, SubjectCounter> counters_;  // by service
};

}  // namespace hs
