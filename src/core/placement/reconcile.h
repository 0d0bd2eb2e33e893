// Computes the controller's plan, which says what each box should run, from the desired and the observed
// state.
//
// Desired replicas stay where they are, missing replicas start at once, and no replica stops before its
// successor is healthy. The result depends only on the arguments, so a new controller continues where a
// failed controller stopped.
//
// Invariants (see "Plans" in the design):
//  1. No replica is stopped by being left out. Unless a box is lost, its plan lists every replica known to
//     run on it.
//  2. Every order to stop names a "survivor": a healthy replica of the same service that keeps running. After
//     a scale-down or the service's removal no survivor is needed, and the order names the stopping replica
//     itself.
//  3. Stops never bring the healthy replicas below the desired count. As an exception, draining a box does
//     not wait for replicas that have long been failing. A shortage of memory is an exception to this
//     invariant and the previous one (service_memory.cc).
//  4. A rollout starts at most `parallelism` (default 1) new replicas at a time. It starts no more once the
//     failures exceed what its policy tolerates. Old replicas keep running while the new version is compared
//     with them (rollout_gate.h).
//  5. The same input gives the same plan. Once a plan has been carried out, planning again changes nothing.
//  6. A service with `x-singleton: pause` runs only on the side of a partition that has a majority. If its
//     box becomes unreachable, the replacement waits until that box must have stopped the old replica.
//  7. To rebalance, a new replica starts first, and its assignment names the replica that it replaces. The
//     old replica stops once the new replica is healthy. A move begins only if the whole service is healthy,
//     and the move makes the spread more even or relieves a tight box (fleet.h).
//     A failed move is retried with back-off
//     (move_tracker.h). Moves that bring a replica nearer to its traffic (gathering.h) take the same steps.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/flat_map.h"
#include "base/prng.h"
#include "base/tunables.h"
#include "core/model/document.h"
#include "core/model/event.h"
#include "core/model/member.h"
#include "core/model/path_record.h"
#include "core/model/plan.h"
#include "core/model/report.h"
#include "core/model/workload.h"
#include "core/placement/fault_tracker.h"
#include "core/placement/health_watch.h"
#include "core/placement/move_tracker.h"
#include "core/placement/rollout_gate.h"
#include "core/placement/sick_tracker.h"
#include "core/placement/steady_view.h"

namespace hs {

// The newest known plan for each box, whichever controller published it.
using KnownSlices = FlatMap<NodeId, const PlanSlice*>;

// What one plan passes to the next about a shortage of memory. A new controller starts without it, and
// decides again.
struct MemoryPlan {
  std::map<ReplicaId, std::string> displaced;  // the replicas that stop to free their memory, with the cause
  std::map<std::string, NodeId> claims;        // the box whose memory is kept for a service's next replica
  // Maps each new version that has no room for a second copy to the old version, which stops first.
  std::map<SpecHash, SpecHash> stopped_first;
  std::map<SpecHash, Time> awaits_run_since;  // the new versions that wait for the memory of a scheduled run
  // When each service that has no replica for lack of memory is started regardless.
  struct Retry {
    Time at;
    Duration pause;
  };
  std::map<std::string, Retry> retries;
  // Since when each box whose use is unknown has been so. Not set before a controller's first plan.
  std::optional<std::map<NodeId, Time>> unmeasured_since;
};

struct ReconcileInput {
  Time now;
  Time started_at;  // when this node started
  const Tunables& tunables;
  const MemberTable& members;
  const std::set<NodeId>& drained;
  const std::vector<DesiredService>& services;   // No two services have the same name.
  const std::map<SpecHash, ServiceSpec>& specs;  // the service versions of all known revisions
  const NodeReports& reports;
  const KnownSlices& previous;
  const std::map<ReplicaId, WorkVerdict>& evidence;  // the results of probing replicas whose agent is down
  const HealthWatch& health;
  const MoveTracker& moves;
  const FaultTracker& faults;
  // Says whether this node reaches a majority of the boxes, which `x-singleton: pause` requires.
  SteadyView::Presence presence{1, 1};
  // True once this node has compared its documents (desired state) with other nodes. Until then nothing is
  // stopped or redeployed: a service may look removed only because its document has not arrived yet.
  bool intent_known = true;
  // Maps each service that also runs in other regions to a healthy replica there, or to zero if none is
  // known. This region's last replica stops only while that replica is healthy.
  std::map<std::string, ReplicaId> survivors_elsewhere{};
  // The names of the boxes that this node knew before its restart, and has not heard from since.
  std::vector<std::string> unmet{};
  // The versions that are rolled back if they fail, from the previous plan's PlanDraft::on_trial.
  std::set<SpecHash> on_trial{};
  // The cron services with `x-singleton: pause` that may not start yet. Each waits until a majority of the
  // boxes has recorded that its scheduled run is due.
  std::set<std::string> runs_unconfirmed{};
  std::vector<PathRecord> paths{};
  // The members of all regions. Null: there is one region.
  const MemberTable* all_members = nullptr;
  // The plan is only a preview, so its messages omit replica counts.
  bool foreseen = false;
  // The history of replaced outliers. If it is null, outliers are not replaced.
  const SickTracker* sick = nullptr;
  // Limits how far the rollout of each wanted version may go. An unlisted version has no limit.
  std::map<SpecHash, RolloutGate> gates{};
  // When several services are stopped together, each stops only after those that depend on it. This maps each
  // waiting service to a dependent service that is still running.
  std::map<std::string, std::string> held_by_callers{};
  // True if `intent_known` is false only because a member has just reconnected, and its documents have not
  // been compared yet. Replicas with `x-singleton: pause` may still be stopped in that case.
  bool compares_again = false;
  MemoryPlan memory{};  // from the previous plan
};

// A failed rollout. It stays stopped until the failed replica becomes healthy, or a new revision is deployed.
struct StoppedRollout {
  std::string service;
  SpecHash spec;
  ReplicaId failed;
  std::string cause;
  friend bool operator==(const StoppedRollout&, const StoppedRollout&) = default;
};

struct PlanDraft {
  // The assignments of every box that is not lost, each sorted by replica.
  std::map<NodeId, std::vector<Assignment>> nodes;
  std::vector<Shortage> shortages;  // The list is sorted by service.
  // Each node's part of the replica limits and quotas (control/allotments.h). The caller fills in this field.
  std::map<NodeId, std::vector<Allotment>> allotments;
  std::vector<Condition> pending;  // the changes still in progress
  std::vector<StoppedRollout> stopped_rollouts;
  std::vector<Decision> decisions;  // events for the changes since the previous plan
  std::vector<SpecHash> moves_begun, moves_failed;
  std::vector<FaultTracker::Fault> faults;
  std::vector<SickTracker::Replacement> sick_replaced;
  std::vector<FallbackDoc> fallbacks;  // the rollbacks that the caller must store
  // Counts the replicas that have exited successfully, for each run-to-completion service that is not
  // finished yet.
  std::map<std::string, std::uint32_t> ended;
  // The new versions that are rolled back if they fail. The set is passed on to the next plan, because a
  // stop-first update leaves no old replica to show that an update is in progress.
  std::set<SpecHash> on_trial;
  MemoryPlan memory;
  Time look_again_at = kNever;  // when a pending wait ends, so that a new plan is due
};

// Counts each service's replicas that are not being stopped. If the service's desired replica count is above
// 0, replicas whose stop can still be cancelled (Piece::MayStay) are counted too.
std::map<std::string, std::uint32_t> CountStaying(const ReconcileInput& input);

// Returns how long to wait before replacing a replica with `x-singleton: pause` whose box is unreachable.
// After that time, the box must have stopped the old replica.
Duration PauseWait(const Tunables& tunables, const ServiceSpec& spec);

// `prng` draws the ids of new replicas; nothing is drawn when nothing starts.
PlanDraft Reconcile(const ReconcileInput& input, Prng& prng);

}  // namespace hs
