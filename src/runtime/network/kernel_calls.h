// Keeps the kernel path of calls to service names at what core/network/call_paths.h decides. It also resets
// the connections that have lost an end.
//
// Invariants:
//  1. A pair of caller and service is in the table only after its routes exist. Otherwise the proxy carries it.
//  2. Removing a pair affects only new connections.
//
// Its functions block for some milliseconds. Only the meter's Take functions may run concurrently with others.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/network/call_paths.h"
#include "runtime/network/call_meter.h"
#include "runtime/network/call_routes.h"

namespace hs {

class KernelCalls {
 public:
  // Turns the kernel path on or off for new connections, from the next Prepare on.
  void SetEnabled(bool enabled) { enabled_ = enabled; }
  // Records whether the proxy has yet to apply the newest table. True expires after a second.
  void SetProxyLags(bool lags);
  // Reads the orders that an earlier agent gave to the carrier.
  void Inherit(const CarrierOrders& orders);

  // Loads the table once a service needs it, and tracks the addresses. Call it before the next two.
  void Prepare(const CallScene& scene);
  // Returns the addresses that the carrier must keep for open connections.
  std::map<std::uint32_t, NodeId> Lingering() const { return ends_.Lingering(); }
  // Makes the carrier confirm the paths to this box, and ask the boxes that this box may call.
  void AddOrders(const DoorTable& table, const AddressMap& addresses, CarrierOrders& orders) const;
  // Call it after each change of the scene.
  void Follow(const CallScene& scene);
  // Restores what another program has removed, and measures. Call it every 2 s. Returns true if the carrier's orders may
  // have changed.
  bool Repair(const CallScene& scene);
  // Returns whether the replica has open calls, or may have.
  bool HasOpenCalls(const Rules& rules, ReplicaId replica);
  void Remove(NodeId node, const Rules& rules);

  CallMeter& meter() { return meter_; }

 private:
  Result<void> Load(const CallScene& scene);
  void LoadIfNeeded(const CallScene& scene);
  void TrackEnds(const CallScene& scene);
  bool RouteTo(const CallScene& scene, std::uint32_t address);
  void ChoosePaths(const CallScene& scene);
  void EndLostCalls(const CallScene& scene);
  void CheckOpenCalls(const CallScene& scene);

  bool enabled_ = true;
  bool blocked_ = false;
  std::optional<bool> used_;  // This agent or an earlier one has loaded the table.
  OwnTable table_;
  bool loaded_ = false;
  std::string problem_;  // why the table is not loaded
  Time retry_at_{};
  int failures_ = 0;
  CallRules applied_;
  bool chosen_ = false;                // The paths have been chosen since the last attempt to load the table.
  std::optional<std::string> listed_;  // the content of the file call-paths
  CallContainers containers_;
  std::map<std::uint32_t, CallPort> ports_;  // the containers that have a route
  CallEndTracker ends_;
  // The boxes of an earlier agent that this one has not heard of, because their own agents are down.
  std::map<NodeId, CarrierBox> unknown_boxes_;
  CallEndTracker::Ended ended_;  // Their connections have not been reset yet.
  CallMeter meter_;
  bool may_have_calls_ = true;
  Time check_at_{};
  Time keepalive_at_{};
  Time proxy_lags_until_{};
  std::set<std::uint32_t> busy_;  // the replicas with open calls
  Time busy_known_until_{};
};

}  // namespace hs
