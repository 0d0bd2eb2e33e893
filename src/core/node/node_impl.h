// Declares the implementation of Node, which connects the node's components and makes no decisions itself.
//
// Each input is routed to the components that it concerns. Their results either become outputs, or set flags
// in `dirty_` for state that must be recomputed. Settle() then recomputes that state in a fixed order, until
// no flag is set. So each component sees consistent state, and none depends on another directly.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/controller/controller.h"
#include "core/health/evidence.h"
#include "core/health/failure_detector.h"
#include "core/health/hang_restarter.h"
#include "core/health/outlier_detector.h"
#include "core/health/probation.h"
#include "core/intent/store.h"
#include "core/membership/company.h"
#include "core/membership/member_news.h"
#include "core/membership/membership.h"
#include "core/membership/name_claim.h"
#include "core/node/document_sync.h"
#include "core/node/exclusions.h"
#include "core/node/held_starts.h"
#include "core/node/load_relay.h"
#include "core/node/local_mirrors.h"
#include "core/node/node.h"
#include "core/node/pending_comparisons.h"
#include "core/node/region_tracker.h"
#include "core/node/roles.h"
#include "core/observation/board.h"
#include "core/routing/router.h"
#include "core/worker/departure.h"
#include "core/worker/disk_claim.h"
#include "core/worker/door_updater.h"
#include "core/worker/hang_probes.h"
#include "core/worker/lease.h"
#include "core/worker/local_bundles.h"
#include "core/worker/metric_watch.h"
#include "core/worker/orders.h"
#include "core/worker/own_report.h"
#include "core/worker/shutdown.h"
#include "core/worker/sight.h"
#include "core/worker/steady.h"
#include "core/worker/supervisor.h"
#include "core/worker/use_gauge.h"
#include "core/worker/use_tracker.h"
#include "core/worker/work_notes.h"

namespace hs {

class Node::Impl {
 public:
  Impl(const Tunables& tunables, BootState boot, Now now, const DiskStart* disk);

  Outputs Step(Now now, const Input& input);
  Time NextDeadline() const;
  NodeView View(Now now, DocumentsSeen* seen) const;
  EngineFacts FactsOf(Engine engine) const;

 private:
  friend class Node;

  // What changed since the last Settle().
  struct Dirty {
    bool members = true;    // A member's state or metadata changed.
    bool documents = true;  // A document changed.
    bool reports = true;    // A NodeReport changed.
    bool serving = true;    // The serving replicas, or the reachability of their boxes, changed.
    bool names = true;      // The names of the present members changed.
    bool bundles = true;    // The bundles stored on other nodes may have changed.
    bool plans = true;      // A PlanSlice or a RegionReport changed.
    bool versions = true;   // The set of members whose release is too old for the documents may have changed.
    bool statuses = true;   // This node's replicas, bundles or door changed.
    bool Any() const {
      return members || documents || reports || serving || names || bundles || plans || versions || statuses;
    }
  };
  static constexpr Dirty kClean{false, false, false, false, false, false, false, false, false};

  // ---- inputs (node_inputs.cc)
  void Apply(const Tick&);
  void Apply(const DatagramReceived& input);
  void Apply(const LinkUp& input);
  void Apply(const LinkDown& input);
  void Apply(const LinkReceived& input);
  void Apply(const ConnectOutcome& input);
  void Apply(const Persisted& input);
  void Apply(const PersistFailed& input);
  void Apply(const ClientWrite& input);
  template <typename OfReplica>
  requires std::is_constructible_v<SupervisorInput, OfReplica>
  void Apply(const OfReplica& input) { Supervise(input); }
  void Apply(const BundleReady& input);
  void Apply(const BundleFailed& input);
  void Apply(const RoomNeeded& input);  // Defined in node_room.cc.
  void Apply(const DoorStatus& input);
  void Apply(const SiteTroubles& input);
  void Apply(const MirrorsSeen& input);
  void Apply(const EnginesSeen& input);
  void Apply(const BoxSeen& input);
  void Apply(const FencesSeen& input);
  void Apply(const Happened& input) { Emit(input.decision); }
  void Apply(const LoadMeasured& input);
  void Apply(const UseMeasured& input);
  void Apply(const ServicesUsed& input);
  void Apply(const AnswersMeasured& input);
  void Apply(const ProbeResult& input);
  void Apply(const LeaveRequested& input);
  void Apply(const Unreadable& input);
  void Apply(const LanHeard& input);
  void Apply(const DiskChecked& input);
  void Apply(const LeaseDue&) {}  // Step() handles this input itself, without Settle().
  void Apply(const BoxSlept& input);
  void NoteStall();
  void Hear(const DatagramReceived& datagram, bool straight);
  void HearRelayed(const DatagramReceived& datagram, const Relayed& relayed);
  void Take(const ClientWrite& write);
  void TakeEarlyWrites();

  // ---- measurements: from nodes to monitors, on to the controller, on to the region leader (node_loads.cc)
  void Gather(NodeId from, const LoadReport& report);
  void PassOn(bool own_moment);
  void MoveLevels();
  void SendLoad(NodeId to, const LoadReport& report);

  // ---- how replicas answer (node_answers.cc)
  void CorrectOwnAnswers(AnswerReport& own);
  void RecordOwnAnswers(const AnswerReport& own);
  void JudgeFailures();
  void TakeAnswers(const AnswerReport& report);
  void JudgeAnswers();

  // ---- inputs to the components (node_words.cc)
  template <typename MechanismOutputs>
  void Carry(MechanismOutputs outputs);
  void AsMember(const Membership::Input& input);
  void AsMember(const DatagramReceived& datagram);
  void AsMember(NodeId from, const PushPull& table);
  void Intend(const IntentInput& input);
  void Observe(const BoardInput& input);
  void Observe(NodeId from, const RecordPush& push);
  void Observe(NodeId from, const RecordOffer& offer);
  void Supervise(const SupervisorInput& input);
  void Weigh(const EvidenceInput& input);
  void Reach(const RoutingInput& input);
  void Search(const LanSearch::Input& input);

  // ---- outputs of the components (node_words.cc)
  void On(const Membership::MemberChanged& change);
  void On(const Membership::ClockSample& sample);
  void On(const Membership::PeerDigests& digests);
  void On(const Membership::IdentityConflict& conflict);
  void On(const Membership::PingAnswered& answered);
  void On(const Membership::PingMissed& missed);
  void On(const Membership::LeaveDone&);
  void On(const AckDocument& ack);
  void On(const DocumentChanged& change);
  void On(const DocumentHeldBack& held);
  void On(const DocumentRestamped& restamped);
  void On(const DocumentConflict& conflict);
  void On(const RecordChanged& change);
  void On(const ReplicaChanged& change);
  void On(const NeedBundle& need);
  void On(const NodeProvenDead& proof);
  void On(const VerdictChanged&);
  void On(const SendPathPing& ping);
  void On(const AnsweredByDetour& answered);
  void On(const RouteChanged& change);
  void On(const LanSearch::Ask& ask);
  void On(const LanSearch::Greet& greet);
  void TellPeer(const Membership::MemberChanged& change);
  bool ConcernsOurDoor(const Membership::MemberChanged& change) const;
  void KeepLastWords(NodeId id);

  // ---- Updates of derived state, each listed after those that it depends on (node_settle.cc)
  void Settle();
  void ExpireHolds();
  void SettleServices();
  void ReviseSpecs();
  void SettleDrains();
  bool ApplyLevels();
  void SettleMembers();
  void SettleRoutes();
  void SettleDialing();
  void SettleDigests();
  void SettleSteady();
  void SettleName();
  Time NameDeadline() const;

  // ---- regions, roles and plans (node_control.cc)
  void SettleRegion();
  void EnterRegion(RegionId region);
  void SettleScope();
  void SettleLeadership();
  void SettleRegionLeader();
  void PlanSoon();
  void PlanNow();
  void SettlePlan();
  void Plan();
  void WatchEvidence();

  // ---- the work on this box (node_work.cc)
  void SettleSlice(bool specs);
  void SettleSurvivors(const RecordBody* presence = nullptr);
  void SettleBundles();
  void RemoveBundle(const Digest& digest);
  void SettleNotes();
  std::vector<PathRecord> PathsToRecord(const ServiceSpec& spec) const;
  void SettleMirrors();
  void SettleReport();
  void SettleDoor();
  void SettleWatchedPaths(const DoorTable& table);

  // ---- leaving and shutting down (node_leaving.cc)
  void BeginShutdown(bool at_once);
  void SettleParting();
  void SettleShutdown();
  void StopAll(const std::string& cause);
  void SayGoodbye();

  // ---- detecting a disk that is an outdated clone or snapshot (node_disk.cc)
  void SettleDiskClaim();
  bool AwaitsDiskClaim(const ServiceSpec& spec) const;
  bool HasDataOnDisk() const;

  bool HoldBackStarts();
  std::string WhyHeldBack(const ServiceSpec& spec) const;
  bool HandsMembersOver() const;
  bool ActsAlone() const { return sync_.ActsAlone(now_.mono); }
  bool IsOnlyBox() const;
  bool KnowsPlaces() const;

  // ---- helpers
  const Document* FindDocument(const std::string& key) const;
  Endpoint AddressOf(NodeId node) const { return hs::AddressOf(membership_.members(), node); }
  const PlanSlice* Slice() const {
    return orders_.slice() ? &std::get<PlanSlice>(*orders_.slice()) : nullptr;
  }
  SteadyView::Presence Presence() const { return steady_.view().PresenceOf(membership_.members()); }
  // Returns whether this node's documents have matched another member's. It is always true in a cluster of
  // one box.
  bool HasHeardOthers() const { return lease_.agrees() || Presence().counted <= 1; }
  std::vector<SecretDoc> SecretsOf(const ServiceSpec& spec) const;
  Sight See() const;
  std::map<std::string, ServiceLevel> LevelsNow(const Sight& sight) const;
  bool Leads() const { return roles_.region().controller == self_; }
  bool IsRegionLeader() const { return Leads() && regions_.region_leader() == self_; }
  void Agree();
  void NoteDigest(NodeId member, std::uint64_t digest);
  void SendOver(NodeId to, const std::vector<NodeId>& relays, GossipMessage message);
  void Publish(RecordKind kind, std::uint64_t sub, RecordBody body);
  // Writes documents on this node's own behalf, without waiting for the result.
  void Write(Writes writes);
  // Logs the event, and publishes it to all nodes.
  void Emit(Decision decision);
  void EmitAll(std::vector<Decision> decisions);
  // Logs the event on this node only.
  void Note(Decision decision);
  Event EventOf(Decision decision) const;
  std::string NameOf(NodeId node) const { return hs::NameOf(membership_.members(), node); }

  const Tunables tunables_;
  const ClusterId cluster_;
  const NodeId self_;
  const Time started_;
  Now now_;
  Prng prng_;  // The random generator for both placement and bundle downloads.
  MemberMeta meta_;

  // Membership and routing:
  Membership membership_;
  MemberNews member_news_;
  std::uint64_t member_changes_ = 1;
  NameClaim name_;
  Router router_;
  LanSearch lan_;
  Company company_;
  const bool asks_lan_;
  const bool is_load_balanced_;
  bool hears_straight_ = true;  // The datagram being processed arrived without a relay.

  // The desired and the observed state of the cluster:
  IntentStore intent_;
  Wanted wanted_;
  DocumentSync sync_;
  PendingComparisons comparisons_;
  Exclusions excluded_;
  std::vector<ClientWrite> early_writes_;  // writes that arrived before the other members were found
  // The author of each document's change, by key, until its event is emitted.
  std::map<std::string, std::string> changed_by_;
  std::uint64_t own_writes_ = 0;
  Board board_;
  // True once this node has compared its member table with another node's.
  bool table_known_ = false;

  // Regions and roles:
  RegionTracker regions_;
  Roles roles_;

  // The following components run on every node, whatever its role.
  UseTracker use_;
  UseGauge use_gauge_;
  Supervisor supervisor_;
  Orders orders_;
  LocalBundles local_bundles_;
  WorkNotes notes_;
  VolumeLease lease_;
  std::optional<DiskClaim> claim_;
  LocalMirrors mirrors_;
  HeldStarts held_;
  OwnReport own_report_;
  DoorUpdater door_;
  MetricWatch metrics_;
  LoadRelay loads_;
  AnswerTable answers_;
  FailureDetector failures_;
  HangRestarter hangs_;
  HangProbes hang_probes_;
  OutlierDetector outliers_;
  Probation probation_;
  Departure departure_;
  Shutdown shutdown_;
  SteadyTracker steady_;

  // Exists only while this node is the controller.
  std::optional<Controller> controller_;

  // State that outlives the controller role, or that a stand-by needs before its election:
  ControlMemory memory_;
  ShareOfRegion share_;
  WorkEvidence evidence_;
  bool evidence_watched_ = false;

  Dirty dirty_;
  Outputs outputs_;
};

}  // namespace hs
