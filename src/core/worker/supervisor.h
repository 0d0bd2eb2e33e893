// Starts, health-checks, restarts, drains and stops the replicas on this node.
//
// The plan names each replica to start or stop; one that it omits keeps running. Health counts failed probes
// and not elapsed time, since the agent may have been paused. A replica stops only when its successor is
// healthy.
//
//   kPreparing -> kStarting -> kRunning -> kDraining -> kStopping -> forgotten
//        ^            |           |            (a stop was ordered, and the successor is seen healthy)
//        +- kBackoff <+-----------+            (exit, failed start, or unhealthy for too long; no retry limit)
//
// If its restart policy forbids a restart, an exited replica stays in kDone until the plan removes it.
//
// Invariants:
//  1. A replica stops only on an explicit order, and only while its successor ("survivor") is healthy.
//     A drain is cancelled if the successor turns unhealthy or the order is withdrawn. A sent signal is final.
//     The exceptions are a box that shuts down (supervisor_shutdown.cc), VolumesWithdrawn, SpecRevised, and a
//     scheduled run that reaches its timeout (supervisor_schedule.cc).
//  2. A replica has at most one process: StartReplica is output only after the previous process's exit or
//     failed start was reported.
//  3. Health follows from answers to probes, never from elapsed time; one probe is in flight per replica.
//     A replica without a check is healthy once it has run for a second while the agent was awake. A container with a
//     port also waits until the port accepts connections (port_wait.h).
//     An unready replica gets no requests. If it stays unready it is restarted, unless a dependency is down.
//     A check that only timed out does not count while the replica serves requests.
//  4. An order to run what already runs changes nothing, so restarts of the agent neither double nor stop
//     work.
//
// The controller's plan chooses what runs. The node downloads the bundles, and updates the reverse proxy from
// statuses().
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/prng.h"
#include "base/tunables.h"
#include "core/contract.h"
#include "core/model/document.h"
#include "core/model/plan.h"
#include "core/model/report.h"
#include "core/model/workload.h"
#include "core/worker/port_wait.h"
#include "core/worker/stop_order.h"

namespace hs {

// Delivers the elected controller's plan for this node, with the specs of its replicas. An assignment with an
// unknown spec is skipped, so send the plan again when that spec arrives.
struct SliceReceived {
  PlanSlice slice;
  std::map<ReplicaId, ServiceSpec> specs;
  // The crash loops on all boxes. A new replica inherits its version's crash count, so that a move does not
  // hide a loop.
  std::map<SpecHash, CrashSeries> crash_loops{};
};

// Lists all healthy replicas on present members, as this node sees them. Each input replaces the previous
// list.
struct SurvivorHealth {
  std::set<ReplicaId> healthy;
};

// A service of `depends_on` that has no running replica.
struct AbsentDependency {
  std::string service;
  // True if the `depends_on` condition is not met. The condition can be met without a running replica: if it
  // requires only that the dependency has started, a starting replica is enough.
  bool unmet = false;
  friend bool operator==(const AbsentDependency&, const AbsentDependency&) = default;
};

// The services whose dependencies or peers are down (needs.h). Each input replaces the previous one.
struct OthersAway {
  // Services whose health checks may fail only because another service is down.
  std::set<std::string> needed_by;
  std::map<std::string, AbsentDependency> dependencies{};  // each dependent service's missing dependency
  friend bool operator==(const OthersAway&, const OthersAway&) = default;
};

// The version that a service should run.
struct WantedVersion {
  SpecHash hash;
  std::shared_ptr<const ServiceSpec> spec;
  NodeId box;  // The box that has the service's data, or zero.
};
// Per-service settings that come from the cluster's documents, and are not part of a ServiceSpec.
struct ServiceRules {
  // The services under `homeostat hold`, which are not restarted for failing health checks.
  std::set<std::string> on_hold = {};
  // The services that roll back if their new version fails to start and leaves the data unchanged
  // (core/model/way_back.h).
  std::set<std::string> may_go_back = {};
  std::set<std::string> migrations = {};  // The services that are migrations (core/model/migration.h).
  // Maps each version of a migration or scheduled run that has failed for good to the reason.
  std::map<SpecHash, std::string> failed_runs = {};
  // By service, for those that need bundles and should have a replica.
  std::map<std::string, WantedVersion> versions = {};
};
ServiceRules RulesOfServices(const std::vector<DesiredService>& services);

// Returns the migrations whose failure may only mean that their database is not ready yet. That applies on a
// first deploy, and when a dependency is not ready or has changed its state since the deploy.
std::set<std::string> EarlyMigrations(const std::vector<DesiredService>& services,
                                      const NodeReports& reports);

// Reports that a bundle was deleted from this box's disk.
struct BundleDropped {
  Digest digest;
};

// The box is shutting down. This cannot be undone.
struct BoxShutsDown {
  StopOrder order;
  bool stops_all = false;  // If true, all replicas stop now. Otherwise they are still moving to other boxes.
};

// Lists replicas that must stop because a mirrored volume is no longer usable on this box. Each then waits to
// start again.
struct VolumesWithdrawn {
  struct End {
    ReplicaId id;
    bool kill = false;  // Kills the replica at once, without the stop grace period.
    std::string cause;
  };
  std::vector<End> ends;
};

// Reports a change of settings that needs no new version, such as x-singleton. The replica keeps running.
// Only adding or removing `x-singleton: fence` restarts it, since a fence is set up at a process's start.
struct SpecRevised {
  ReplicaId id;
  std::shared_ptr<const ServiceSpec> spec;  // the revised spec, with the same hash as the replica's
  // True if the caller had not yet executed the replica's StartReplica, and has put the revised spec into it.
  bool start_revised = false;
};

// The replica responds to no request, and has to be restarted.
struct ReplicaHangs {
  ReplicaId id;
};

// At startup, the caller also passes one BundleReady for each bundle that is already on disk.
using SupervisorInput =
    std::variant<Tick, ReplicaHangs, SliceReceived, SurvivorHealth, OthersAway, ReplicaStarted,
                 ReplicaStartFailed, ReplicaExited, ProbeResult, ReplicaIdle, ReplicaBusy, BundleReady,
                 BundleFailed, BundleDropped, BoxShutsDown, VolumesWithdrawn, SpecRevised, ReplicaMemoryKills,
                 ImageUnpacked>;

// Asks the caller to download the bundle, and to answer with BundleReady or BundleFailed. After a failure,
// the request is repeated with back-off.
struct NeedBundle {
  Digest digest;
};

// Reports a change of a replica's status. `before` is unset for a new replica, and `after` for a removed
// replica.
struct ReplicaChanged {
  std::optional<ReplicaStatus> before;
  std::optional<ReplicaStatus> after;
  std::string cause;  // A short reason, which the event quotes.
};

using SupervisorOutput = std::variant<StartReplica, SignalReplica, KillReplica, ForgetReplica, ProbeReplica,
                                      NeedBundle, ReplicaChanged, UnpackImage>;

// Returns whether doors should send requests to the replica. It must have been healthy since its start, or
// have been adopted and not failed `retries` consecutive checks since.
inline bool IsRoutable(const ReplicaStatus& status) {
  return status.state == ReplicaState::kRunning && status.health != Health::kUnhealthy;
}

class Supervisor {
 public:
  Supervisor(const Tunables& tunables, NodeId self, std::vector<AdoptedReplica> adopted, Prng prng, Now now);

  std::vector<SupervisorOutput> Step(Now now, const SupervisorInput& input);
  // The rules apply from the next Step on.
  void SetRules(ServiceRules rules) { rules_ = std::move(rules); }
  const ServiceRules& rules() const { return rules_; }
  // Sets the migrations whose database may not be ready yet. Call it before passing a ReplicaExited to Step.
  void SetEarlyMigrations(std::set<std::string> services) { early_migrations_ = std::move(services); }
  // Records a sample of real requests, which show whether a replica that misses its health check is only busy.
  void RecordAnswers(Time now, const ReplicaSample& sample);
  // When Step(now, Tick{}) is due; kNever when nothing is waited for.
  Time NextDeadline() const;

  std::vector<ReplicaStatus> statuses() const;    // The list is sorted by id.
  const ServiceSpec* SpecOf(ReplicaId id) const;  // Returns null if the replica is not on this node.
  // Returns how long the replica's last start took, or 0 if this agent has not seen it.
  Duration StartTimeOf(ReplicaId id) const;
  // Returns the last report of which services' dependencies or peers are down.
  const std::optional<OthersAway>& others() const { return others_; }
  // Returns whether any replica has a process. Processes that survive SIGKILL are ignored.
  bool HasProcesses() const;

 private:
  enum class Process { kNone, kAsked, kAlive };
  // Greater codes stand for a failed start, or for a signal such as that of a shutdown.
  static constexpr int kOwnExitCodeMax = 126;

  // A replica that stops before its new version starts serves until that version's code is ready (supervisor_image.cc).
  struct ImageWait {
    SpecHash version{};
    Time until{};
    Time ask_at = kNever;  // when missing bundles are requested again
    bool is_unpacking = false;
    bool is_active = false;  // The last step held the stop back.
  };

  struct Own {
    ServiceSpec spec;
    ReplicaStatus status;
    std::optional<ReplicaStatus> told;  // The status that was last reported.
    std::string cause;                  // the reason for the latest status change
    bool gone = false;

    Process process = Process::kNone;
    Time up_since{};
    Duration start_time{};
    // Says why the replica's last start failed, or why this node killed it as unhealthy.
    ReasonCode end_code = ReasonCode::kNone;
    Time start_at = kNever;      // when to start the replica, or request its bundle, again
    std::uint32_t attempts = 0;  // Counts the consecutive starts after which the process exited early.
    bool fenced = false;         // The replica's process was started with `x-singleton: fence`.

    // If this replica has been ordered to stop, this is the replica that must be healthy first. Otherwise it
    // is zero.
    ReplicaId stop_survivor;
    std::string stop_cause;
    SpecHash stops_for;  // Assignment::stops_for
    Time stops_for_since{};
    ImageWait image_wait;
    Time signal_at = kNever;  // When the drain ends and the stop signal is due.
    bool idle = false;        // The drain ends early, since no request is left.
    // The draining replica still has requests, so the drain may be extended to its stop grace period.
    bool busy = false;
    bool terminating = false;  // the stop signal was sent
    // When to send the next SIGKILL. The first is sent when the stop grace period ends.
    Time kill_at = kNever;
    std::uint32_t kills = 0;  // the SIGKILLs sent since the stop signal

    std::uint64_t probe = 0;  // The id of the probe in flight, or 0 if there is none.
    Time probed_at{};
    bool probe_timed_out = false;  // the last one
    // When a sample last showed a response without an error, and requests that waited.
    Time served_at{}, awaited_at{};
    Time probe_lost_at = kNever;
    Time next_probe = kNever;
    Time next_counted{};  // While the replica starts, failed probes before this time do not count.
    std::uint32_t failures = 0;
    Time ailing_since{};            // when the current run of failed probes began
    std::uint32_t slow_starts = 0;  // consecutive starts that were killed for not becoming healthy
    // True while the health of a replica that an earlier agent started is still unknown. It becomes false
    // when the replica passes one health check, or fails `retries` checks.
    bool unproven = false;
    std::optional<PortWait> port_wait;  // Set while the replica's port is awaited in place of a health check.

    // These fields delay a start until the dependencies run (supervisor_order.cc).
    bool booted = false;  // The process exited while no agent ran.
    // True if the replica has a restart limit (`max_attempts`), and exited while a dependency was down. Its
    // count of attempts is then reset, and its restart waits for the dependency.
    bool excused = false;
    Time waits_until = kNever;

    // The exit code of a process that exited while no agent ran. It is 0 if a signal killed the process.
    int adopted_exit_code = 0;

    // These fields apply to a scheduled run (supervisor_schedule.cc).
    Time run_began = kNever;  // when its first process started
    Time
        timeout_not_before{};  // An agent that has just started or woken up lacks the latest news until then.
    std::optional<Duration> reached_timeout;  // A later deploy may change the one in `spec`.

    // These fields apply if the replica shares another service's network (supervisor_network.cc). `networks`
    // lists that service's replicas at the time when this replica started.
    std::set<ReplicaId> networks;
    // The service whose network this replica shares has no replica, so the start must wait.
    bool awaits_network = false;
    // True while the replica restarts for an outside reason: the replica whose network it shares is gone, a
    // volume is gone, or its singleton lease (fence) changed.
    bool rejoins = false;

    // The following fields support the rollback of a new version that fails to start. The rollback requires
    // proof that the version has not modified its data (supervisor_way_back.cc).
    bool served_until_stop = false;
    bool was_started = false;
    // After a new version fails to start, a probe checks whether it has modified its data. This is that
    // probe's id, or 0 if none was sent since the replica's last start.
    std::uint64_t data_probe = 0;
    Time unpaused_start_at = kNever;
  };
  struct Predecessor {
    ServiceSpec spec;
    Time ended_at;
  };

  void Apply(Now, const Tick&) {}
  void Apply(Now now, const SliceReceived& input);
  void Apply(Now now, const SurvivorHealth& input);
  void Apply(Now now, const OthersAway& input);
  void Apply(Now now, const ReplicaStarted& input);
  void Apply(Now now, const ReplicaStartFailed& input);
  void Apply(Now now, const ReplicaExited& input);
  void Apply(Now now, const ProbeResult& input);
  void Apply(Now now, const ReplicaIdle& input);
  void Apply(Now now, const ReplicaBusy& input);
  void Apply(Now now, const ReplicaHangs& input);
  void Apply(Now, const ReplicaMemoryKills& input) {
    if (Own* own = Find(input.id)) own->status.memory_kills = input.kills;
  }
  void Apply(Now now, const BundleReady& input);
  void Apply(Now now, const BundleFailed& input);
  void Apply(Now now, const ImageUnpacked& input);
  void Apply(Now, const BundleDropped& input) { bundles_.erase(input.digest); }
  void Apply(Now, const BoxShutsDown& input) { shutdown_ = input; }
  void Apply(Now now, const VolumesWithdrawn& input);
  void Apply(Now now, const SpecRevised& input);

  Own* Find(ReplicaId id);
  Duration DrainWait(const Own& own) const;
  void Adopt(Now now, const AdoptedReplica& adopted);
  void Advance(Now now, Own& own);
  void WeighStop(Now now, Own& own);
  bool AwaitsNewImage(Now now, Own& own);
  void StopAwaitingBundle(Now now, const Digest& digest);
  void BeginStop(Now now, Own& own);
  bool StopsAll() const { return shutdown_ && shutdown_->stops_all; }
  static bool IsAwaited(const Own& own);
  void FindNeeded();
  bool WeighShutdown(Now now, Own& own);
  void EndWithBox(Own& own, const std::string& what);
  void Terminate(Now now, Own& own, std::string cause);
  void Start(Now now, Own& own);
  const AbsentDependency* AbsentFor(const Own& own) const;
  bool AwaitsDependency(Now now, Own& own);
  std::set<ReplicaId> NetworksFor(const Own& user) const;
  void FollowNetwork(Now now, Own& own);
  void FollowFence(Now now, Own& own);
  void BackOff(Now now, Own& own, const std::string& what);
  void Ended(Now now, Own& own, const std::string& what);
  static bool StaysEnded(const Own& own, bool clean);
  void Finish(Now now, Own& own, bool clean, const std::string& what);
  bool RestsAfter(const Own& own, const ReplicaExited& exit) const;
  void KeepMigrationAtRest(Now now, Own& own);
  static void ResumeRun(Now now, Own& own, const AdoptedReplica& adopted);
  static bool HasRunEndedForGood(const Own& own, const AdoptedReplica& adopted);
  static Time TimeoutAt(const Own& own);
  void LimitRun(Now now, Own& own);
  static void DelayTimeout(Now now, Own& own);
  void FailRun(Now now, Own& own, const std::string& what);
  static bool IsWatched(const Own& own);
  void Probe(Now now, Own& own);
  void PortLookedAt(Now now, Own& own, const ProbeResult& look);
  void ProbeSucceeded(Now now, Own& own);
  void ProbeFailed(Now now, Own& own, const std::string& detail, ReasonCode code);
  static bool IsOnlyBusy(const Own& own);
  void WeighRestart(Now now, Own& own, const std::string& detail);
  void Enter(Now now, Own& own, ReplicaState state, std::string cause);
  void FindPredecessor(Now now, Own& own);
  static void CloseWayBackIfProven(Now now, Own& own);
  void CompareData(Now now, Own& own);
  static void RecordDataComparison(Own& own, bool unchanged);
  void AfterSleep(Now now);
  void Tell();
  Duration BackOffWait(std::uint32_t attempts);

  Tunables tunables_;
  NodeId self_;
  Prng prng_;
  std::map<ReplicaId, Own> owns_;
  std::set<ReplicaId> healthy_;
  std::optional<OthersAway> others_;
  std::optional<BoxShutsDown> shutdown_;
  // During a shutdown, these services may not stop yet, because a service that depends on them still runs on
  // this box.
  std::set<std::string> needed_here_;
  // Maps a service to its version whose replica on this box never opened the expected port.
  std::map<std::string, SpecHash> portless_;
  ServiceRules rules_;
  std::set<std::string> early_migrations_;
  // The replica that each service's new version has replaced.
  std::map<std::string, Predecessor> predecessors_;
  std::set<Digest> bundles_;
  std::set<Digest> fetching_;
  std::uint64_t next_probe_number_ = 1;
  std::vector<SupervisorOutput> outputs_;
};

}  // namespace hs
