// Sequences a node's steps when its box shuts down. The node stays a member, and accepts work again after the
// boot.
//
// The node first moves its work to other boxes, until no replica waits for a successor. That phase also ends
// at its deadline, or when no box has had capacity for the remaining work for 5 s. The node then stops its
// replicas, and ends once no process has run for 500 ms.
//
// A shutdown cannot be cancelled. This class only decides the next step; the supervisor stops the replicas
// (supervisor_shutdown.cc).
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/worker/sight.h"
#include "core/worker/supervisor.h"

namespace hs {

// A door that a load balancer checks serves on for this long after its check begins to fail.
inline constexpr Duration kLoadBalancerPatience = 10s;

class Shutdown {
 public:
  enum class Stage : std::uint8_t { kRunning, kMoving, kStopping, kEnded };
  enum class Next : std::uint8_t { kNothing, kStopWork, kEnd };
  struct Input {
    Time now;
    // The services that still have to move off this box. It is read only while work is moving.
    std::set<std::string> moving = {};
    // The replicas that the plan cannot place. This is read only while work is moving off the box.
    std::vector<Shortage> shortages = {};
    bool has_processes = false;
  };

  // Requests the shutdown, and lets work move to other boxes until `deadline`. A later call can only shorten
  // the deadline. Returns true on the first call.
  // The node does not end before `end_not_before`, which a later call can only bring forward too.
  bool Ask(Time deadline, Time end_not_before = {});
  Next Step(const Input& input);

  Stage stage() const { return stage_; }
  bool IsAsked() const { return stage_ != Stage::kRunning; }
  Time NextDeadline() const;

 private:
  Next StepMoving(const Input& input);
  Next StepStopping(const Input& input);

  Stage stage_ = Stage::kRunning;
  Time move_until_ = kNever;
  Time end_not_before_ = kNever;
  // The end of the current wait, either for capacity on other boxes or for this node's last report to spread.
  Time due_at_ = kNever;
};

// Returns the services with a running local replica that could move to another box and has no stop order yet.
// The controller orders the stop once the successor is healthy. `slice` is this node's plan, or null.
std::set<std::string> ServicesToMove(const Sight& sight, const Supervisor& here, const PlanSlice* slice);

// Builds the stop order from the wanted services and from the versions that run here.
StopOrder StopOrderOf(const std::vector<DesiredService>& wanted, const Supervisor& here);

}  // namespace hs
