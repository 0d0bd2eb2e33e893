// Computes each service's level, which is its desired replica count. It keeps one Scaler for each autoscaled
// service, also across deploys.
//
// Invariants:
//  1. A service with a fixed replica count has that count as its level, and has no Scaler.
//  2. A deploy keeps the level. The level is forgotten only when the service is removed.
//  3. Before the first measurement, the level is the last published one, or else the running replica count,
//     kept within min and max. A new controller does not scale down for a whole scale-down window.
//  4. A level has a reason while no pool should order a box for its rise. The reason is kScalingFutile while more
//     replicas bring no more answers, and a new controller continues that verdict. It is kLosesRequests while
//     an overload has raised the level, and the replicas that fit have yet to show that they help.
//
// It ignores quotas and capacity, which share_out.h applies afterwards.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/time.h"
#include "core/control/scaler.h"
#include "core/model/document.h"
#include "core/model/event.h"
#include "core/model/load.h"
#include "core/model/plan.h"

namespace hs {

// The replica counts of one service, from the reports of its boxes.
struct ServiceCounts {
  std::uint32_t healthy = 0;
  std::uint32_t starting = 0;
  std::uint32_t draining = 0;
};

struct LevelsInput {
  const std::vector<DesiredService>& services;         // The list is sorted by name.
  const std::map<std::string, ServiceCounts>& counts;  // A service without replicas has no entry.
  const std::vector<ServiceLoad>& loads;  // summed over the nodes that reported; sorted by service
  double coverage = 0;                    // the fraction of present nodes that `loads` includes
  // Each service's measured time from a scaling decision until a replica serves, if known.
  const std::map<std::string, Duration>& start_up;
  // The replica counts that an earlier controller published.
  const std::map<std::string, ServiceLevel>& published;
  // The sleeping services. They get no replica count, and their autoscaler starts without history when they
  // wake.
  std::set<std::string> resting{};
  std::span<const CallLoad> calls{};
  // The services that have most of their replicas on boxes with no CPU left for them.
  std::set<std::string> on_full_boxes{};
  bool has_pool = false;
};

// A change of one service's desired replica count.
struct LevelChange {
  std::string service;
  std::uint32_t before = 0;
  std::uint32_t after = 0;
  bool up = false;
  std::string reason;
};

// Reports that a service's `safety` setting has begun or ceased to affect its replica count.
struct SafetyNews {
  std::string service;
  ScaleDecision::BySafety by_safety = ScaleDecision::BySafety::kSame;
  std::string reason;
};

struct LevelsOutcome {
  // Sorted by service. Quotas are not applied yet, so `granted` equals `wanted`.
  std::vector<ServiceLevel> levels;
  std::vector<LevelChange> changes;  // The caller reports these as events.
  std::vector<SafetyNews> safety;    // The caller reports these as events.
  std::vector<Decision> futility;    // events: scale.futile and scale.resumed
};

class Levels {
 public:
  // The controller calls this with each round of measurements, about once a second.
  LevelsOutcome Step(Time now, const LevelsInput& input);
  // Forgets the services that were removed or are no longer autoscaled, so that a new service of the same
  // name starts without history.
  void Keep(const std::vector<DesiredService>& services);
  // Discards all learned state when this node stops being the controller.
  void Close() { scalers_.clear(); }

 private:
  struct Entry {
    Scaler scaler;
    std::string cause;  // The reason for the current replica count.
    double capacity_told = 0;
    bool traffic_seen = false;  // A door has reported at least one request.
    // Whether the `safety` setting results in more, fewer or as many replicas as its default would, as last
    // reported in an event.
    std::optional<ScaleDecision::BySafety> by_safety{};
    Time by_safety_told{};
    Condition futile{};  // The explanation, while scaling is futile.
  };
  Entry& EntryOf(Time now, const DesiredService& service, const LevelsInput& input);
  static Decision RecordFutility(const DesiredService& service, const LevelsInput& input, FutilityNews news,
                                 Entry& entry);
  static std::optional<SafetyNews> NewsOfSafety(Time now, const DesiredService& service,
                                                const ScaleDecision& decision, Entry& entry);

  std::map<std::string, Entry> scalers_;
};

// Returns the desired replica count of each service in `asked`. `levels` has the counts that the region
// leader published. If a service has a fixed count, an entry computed for another count is stale and is
// ignored. An autoscaled service without an entry keeps its running replicas, which `count` supplies, until
// its load is measured.
std::vector<std::uint32_t> ReplicasByLevels(
    const std::vector<DesiredService>& asked, const std::map<std::string, ServiceLevel>& levels,
    const std::function<std::map<std::string, ServiceCounts>()>& count);

// Builds one second's sample for the service's Scaler. Returns nothing if no node reported.
std::optional<ScaleSample> SampleOf(const DesiredService& service, const LevelsInput& input);

}  // namespace hs
