// Measures the box, its replicas and its proxies for the node, keeps an hour of the results, and records them.
//
// It also tells the proxy between services which replicas are busy. Views share the results, which never change once made.
#pragma once

#include <set>

#include "core/control/request_kinds.h"
#include "core/observation/history.h"
#include "core/record/recorder.h"
#include "runtime/agent/proxies.h"
#include "runtime/bus/bus_host.h"
#include "runtime/container/groups.h"
#include "runtime/door/call_telemetry.h"
#include "runtime/door/telemetry.h"
#include "runtime/sense/box_limits.h"
#include "runtime/sense/metric_reader.h"
#include "runtime/sense/sense.h"

namespace hs {

class LoadMeter {
 public:
  // The door must be prepared.
  LoadMeter(BoxDriver& box, Proxies& proxies, const DataDir& directory, NodeId self,
            record::Recorder& recorder)
      : box_(box), proxies_(proxies), directory_(directory), self_(self), recorder_(recorder) {}

  Result<void> Open();
  // Returns the cores and memory that the box announces. `boot` must have its documents and replicas.
  Capacity MeasureCapacity(const BootState& boot);
  // Once a second. The node gets the load when the door has answered, so `bus` must outlive the meter.
  void Measure(Time now, const std::vector<RunningReplica>& running, BusHost& bus);
  void AddTotalsTo(NodeView& view) const;
  ApiResult ReadHistory(const ReadHistoryCommand& command) const;

 private:
  Now ClusterNow() const;
  void RecordRequests(const std::vector<ServiceLoad>& doors);
  void CollectDoorRequest(std::string_view line);
  void LookAtCalls(Time now);
  void AddMeasures(const std::string& service, KindsTick& tick);
  void TakeLoad(const std::vector<ServiceLoad>& doors, const MetricReader::Round& metrics, BusHost& bus);

  BoxDriver& box_;
  Proxies& proxies_;
  const DataDir& directory_;
  const NodeId self_;
  record::Recorder& recorder_;
  const Time started_at_ = ReadClocks().mono;
  Time leads_since_ = kNever;  // as the region leader, which records the services
  Sense sense_{directory_.path()};
  BoxLimits limits_{std::filesystem::path(GroupOf(self_, {})).parent_path().string()};
  MetricReader metrics_{box_.loop()};
  History history_;
  DoorRequestsSeen door_requests_;                          // since the last Measure
  std::shared_ptr<const LocalLoad> load_;                   // of the last second; null: none yet
  std::shared_ptr<const DoorTotalsByService> door_totals_;  // the same
  std::shared_ptr<const CallTotalsByPair> call_totals_;
  std::map<std::string, DoorClients> clients_;  // by service
  std::set<std::string> callers_of_computing_;
  Time callers_found_at_{};
  std::unique_ptr<CallTelemetry> calls_;  // from the first Measure on
  DoorTelemetry telemetry_{box_.loop(), proxies_.door_config(), [] { return ReadClocks().mono; }};
};

}  // namespace hs
