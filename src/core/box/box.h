// Combines all decision logic of one machine: its Node, and the components that act on the Node's state. The
// same object runs in production (runtime/) and in the simulator (sim/), which only execute its outputs.
// core/box/contract.h defines the inputs and outputs. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <string>

#include "core/box/box_addresses.h"
#include "core/box/box_alerts.h"
#include "core/box/box_backups.h"
#include "core/box/box_bus.h"
#include "core/box/box_certificates.h"
#include "core/box/box_cluster_backup.h"
#include "core/box/box_disk.h"
#include "core/box/box_engines.h"
#include "core/box/box_fences.h"
#include "core/box/box_forecasts.h"
#include "core/box/box_gates.h"
#include "core/box/box_memory.h"
#include "core/box/box_mirrors.h"
#include "core/box/box_pools.h"
#include "core/health/timer_watch.h"
#include "core/membership/address_watch.h"

namespace hs {

class Box {
 public:
  // `facts` must outlive the Box. `disk` is passed on to the Node.
  Box(const Tunables& tunables, BootState boot, const BoxBoot& box, const BoxFacts& facts, Now now,
      const DiskStart* disk = nullptr);

  BoxOutputs Step(Now now, const BoxInput& input);
  // When Step(now, Tick{}) is due next; may be in the past.
  Time NextDeadline() const {
    return std::min({node_.NextDeadline(), PartsDeadline(), timers_.NextDeadline()});
  }

  NodeView View(Now now) const { return node_.View(now, &viewed_); }
  // The returned reference is valid until the next Step.
  const Node& node() const { return node_; }
  const BoxEngines& engines() const { return engines_; }
  const BoxBus& bus() const { return bus_; }
  const BoxMirrors& mirrors() const { return mirrors_; }
  const BoxMemory& memory() const { return memory_; }
  const BoxForecasts& forecasts() const { return forecasts_; }
  const FailingPaths& paths() const { return paths_; }

 private:
  BootState WithOwnLabels(BootState boot);
  Time PartsDeadline() const;
  void Take(const Turn& turn, const Input& input);
  void StepNode(const Turn& turn, const Input& input);
  void PassOn(const Turn& turn, Output output);
  // Detects stalls of the agent (box_stall.cc). Returns false if the input must be dropped.
  bool WatchTimers(const Turn& turn, const Input& input);
  bool IsMuted(const Output& output) const;
  void StepDueParts(const Turn& turn);
  void OnPulse(const Turn& turn, const Pulse& pulse);
  void FollowOwnAddress(const Turn& turn, const OwnAddressSeen& seen);
  void StepBackups(const Turn& turn, const BoxBackups::Input& input);
  void RenewVolumeLeases(const Turn& turn);
  // Passes the box's labels and problems to the node if they have changed, or if `always` is set.
  void TellBox(const Turn& turn, bool always);

  const NodeId self_;
  const ClusterId cluster_;
  const BoxFacts& facts_;
  TimerWatch timers_;
  BoxOutputs outputs_;
  std::deque<Input> news_;
  std::uint64_t writes_ = 0;
  std::uint64_t pulses_ = 0;
  mutable DocumentsSeen viewed_;  // A cache of the documents, shared by all views of the node.
  BoxSeen seen_;                  // The box's labels and problems, as the caller last reported them.
  // The labels and problems last passed to the node, including those that the Box's own parts add.
  BoxSeen told_;

  BoxAddresses addresses_;  // Declared before node_, whose first message carries the address claims.
  BoxFences fences_;
  Node node_;
  BoxEngines engines_;
  BoxBus bus_;
  BoxBackups backups_;
  BoxClusterBackup cluster_backup_{cluster_};
  BoxMirrors mirrors_;
  BoxCertificates certificates_;
  BoxPools pools_;
  BoxMemory memory_;
  BoxDisk disk_;
  BoxForecasts forecasts_;
  BoxGates gates_;
  FailingPaths paths_;
  BoxAlerts alerts_;
  AddressWatch own_address_;

  // These two values are from the node's last step, and serve to detect changes.
  std::uint64_t documents_digest_ = 0;
  std::uint64_t member_changes_ = 0;
};

}  // namespace hs
