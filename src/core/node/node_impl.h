// The inside of Node: the mechanisms and what flows between them. It decides nothing by itself.
//
// One input is routed to the mechanisms it concerns; what they say either leaves the node or changes what others must
// know, which is noted in `dirty_`. Settle() then brings everything derived up to date, in a fixed order, until nothing
// is dirty. So each mechanism sees a consistent world and none knows another.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/controller/controller.h"
#include "core/door/serving.h"
#include "core/health/disk_gauge.h"
#include "core/health/evidence.h"
#include "core/health/strain.h"
#include "core/intent/store.h"
#include "core/leadership/leadership.h"
#include "core/membership/company.h"
#include "core/membership/member_news.h"
#include "core/membership/membership.h"
#include "core/membership/name_claim.h"
#include "core/node/node.h"
#include "core/observation/board.h"
#include "core/observation/load_book.h"
#include "core/observation/load_pace.h"
#include "core/regions/region_words.h"
#include "core/routing/carry.h"
#include "core/routing/way_out.h"
#include "core/routing/ways_told.h"
#include "core/worker/bundle_shelf.h"
#include "core/worker/departure.h"
#include "core/worker/disk_claim.h"
#include "core/worker/door_keeper.h"
#include "core/worker/format_watch.h"
#include "core/worker/lease.h"
#include "core/worker/metric_watch.h"
#include "core/worker/mirror_gate.h"
#include "core/worker/mirror_orders.h"
#include "core/worker/orders.h"
#include "core/worker/own_report.h"
#include "core/worker/region_scope.h"
#include "core/worker/shutdown.h"
#include "core/worker/sight.h"
#include "core/worker/steady.h"
#include "core/worker/supervisor.h"
#include "core/worker/work_notes.h"

namespace hs {

class Node::Impl {
 public:
  Impl(const Tunables& tunables, BootState boot, Now now, const DiskStart* disk);

  Outputs Step(Now now, const Input& input);
  Time NextDeadline() const;
  NodeView View(Now now, DocumentsSeen* seen) const;
  const Document* FindDocument(const std::string& key) const;
  const Documents& AllDocuments() const { return intent_.documents(); }
  bool SpeaksForDisk() const;
  Endpoint AddressOf(NodeId node) const { return hs::AddressOf(membership_.members(), node); }
  LoadReport Loads(Now now) const { return load_book_.Sum(now.mono); }
  const std::vector<ServiceLevel>& Levels() const;
  std::vector<MetricTarget> MetricTargets() const;
  const MemberTable& Members() const { return membership_.members(); }
  std::uint64_t MemberChanges() const { return member_changes_; }
  const std::vector<DesiredService>& Services() const { return wanted_.services(); }
  const SteadyState& Steady() const { return steady_; }
  WallMs MedianWall(Now now) const { return intent_.MedianNow(now.wall_ms); }
  std::uint64_t IntentDigest() const { return intent_.digest(); }
  Format DocumentsFormat() const { return formats_.format(); }
  const std::vector<Allotment>& Held() const { return orders_.allotments(); }
  const PlanSlice* Slice() const {
    return orders_.slice() ? &std::get<PlanSlice>(*orders_.slice()) : nullptr;
  }
  Time LeasedUntil(Now now) { return lease_.Until(now.mono, steady_view_.StandingOf(membership_.members())); }
  // A cluster of one has nobody to hear.
  bool HasHeardOthers() const {
    return lease_.agrees() || steady_view_.StandingOf(membership_.members()).counted <= 1;
  }
  std::uint64_t DatagramsRelayed() const { return carrier_.counts().carried; }
  bool InGreaterPart() const { return steady_view_.StandingOf(membership_.members()).Majority(); }
  std::vector<ReplicaStatus> OwnReplicas() const { return supervisor_.statuses(); }
  EngineFacts FactsOf(Engine engine) const;
  std::vector<std::string> FencedServices() const;
  const std::vector<MirrorOrder>& MirrorOrders() const { return mirror_orders_; }
  mirror::World MirrorWorld() const;
  std::string WhyMirrorBars(const std::string& volume) const {
    return VerdictOnVolume(OwnMirrors(), volume).why;
  }
  Following following() const { return {region_.controller, orders_.stamp()}; }

 private:
  // What changed since the last Settle().
  struct Dirty {
    bool members = true;    // a member's state or metadata
    bool documents = true;  // intent
    bool reports = true;    // somebody's NodeReport
    bool serving = true;    // what doors look at: replicas that serve, and whether their boxes can be reached
    bool names = true;      // of present members
    bool bundles = true;    // held by others
    bool plans = true;      // a slice or a region report
    bool versions = true;   // of members, which may be too old for the documents
    bool statuses = true;   // our own replicas, bundles or door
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
  void Apply(const ReplicaStarted& input);
  void Apply(const ReplicaStartFailed& input);
  void Apply(const ReplicaExited& input);
  void Apply(const ProbeResult& input);
  void Apply(const ReplicaIdle& input);
  void Apply(const ReplicaBusy& input);
  void Apply(const BundleReady& input);
  void Apply(const BundleFailed& input);
  void Apply(const DoorStatus& input);
  void Apply(const SiteTroubles& input);
  void Apply(const MirrorsSeen& input);
  void Apply(const EnginesSeen& input);
  void Apply(const BoxSeen& input);
  void Apply(const FencesSeen& input);
  void Apply(const Happened& input) { Emit(input.decision); }
  void Apply(const LoadMeasured& input);
  void Apply(const LeaveRequested& input);
  void Apply(const Unreadable& input);
  void Apply(const LanHeard& input);
  void Apply(const DiskChecked& input);
  void Apply(const BoxSlept& input) { AsMember(input); }
  void Hear(const DatagramReceived& datagram, bool straight);
  void HearRelayed(const DatagramReceived& datagram, const Relayed& relayed);
  void Take(const ClientWrite& write);
  void TakeEarlyWrites();

  // ---- measurements: from nodes to monitors, on to the controller, on to the steward (node_loads.cc)
  void Gather(NodeId from, const LoadReport& report);
  void PassOn(bool own_moment);
  void MoveLevels();
  void WriteAsController(Writes writes);
  void SendLoad(NodeId to, const LoadReport& report);

  // ---- what the mechanisms are told (node_words.cc)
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

  // ---- and what they say (node_words.cc)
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

  // ---- what is derived, in the order in which one thing follows from another (node_settle.cc)
  void Settle();
  void SettleServices();
  void ReviseSpecs();
  void SettleDrains();
  void SettleRemoved();
  void SettleMembers();
  void SettleRegion();
  void EnterRegion(RegionId region);
  void SettleScope();
  void SettleLeadership();
  void SettleSteward();
  void SettleShare();
  void SettleSlice(bool specs);
  void SettleKeepers(const RecordBody* standing = nullptr);
  void SettleBundles();
  void SettleNotes();
  std::vector<PathRecord> PathsToRecord(const ServiceSpec& spec) const;
  void SettleName();
  Time NameDeadline() const;
  void SettleReport();
  void SettlePlan();
  void Plan();
  void SettleDoor();
  void SettleWatchedPaths(const DoorTable& table);
  void SettleRoutes();
  void SettleDialing();
  void SettleDigests();
  void SettleSteady();
  void SettleParting();
  void BeginShutdown(bool at_once);
  void SettleShutdown();
  void WatchEvidence();
  bool ApplyLevels();
  void PlanSoon();
  void PlanNow();
  void StopAll(const std::string& cause);
  void SayGoodbye();

  // ---- mirrored volumes (node_mirrors.cc)
  MirrorFacts OwnMirrors() const;
  template <typename Use>
  auto WithMirrorCluster(Use use) const;
  void SettleMirrors();
  void WithdrawVolumes();
  std::string WhyMirrorHides(const ServiceSpec& spec) const;
  std::set<std::string> MirroredServicesToMove() const;
  bool KeepsMirrorCopy() const;

  // ---- whether the disk is an old copy (node_disk.cc)
  void SettleDiskClaim();
  bool AwaitsDiskClaim(const ServiceSpec& spec) const;
  bool HasDataOnDisk() const;

  bool HoldBackStarts();
  std::string WhyHeldBack(const ServiceSpec& spec) const;
  const std::string* DeviceMissedBy(const StartReplica& start) const;
  std::string WhyFenced(const StartReplica& start) const;
  bool HandsSeatsOver();
  bool ActsAlone() const;
  bool IsOnlyBox() const;
  bool KnowsPlaces() const;

  // ---- helpers
  std::vector<SecretDoc> SecretsOf(const ServiceSpec& spec) const;
  Sight See() const;
  std::map<std::string, ServiceLevel> LevelsNow(const Sight& sight) const;
  bool Leads() const { return region_.controller == self_; }
  bool Stewards() const { return Leads() && steward_ == self_; }
  bool LacksWhatWasAsked() const;
  void Agree();
  void SendOver(NodeId to, const std::vector<NodeId>& relays, GossipMessage message);
  void Publish(RecordKind kind, std::uint64_t sub, RecordBody body);
  // Logged here, and known to all.
  void Emit(Decision decision);
  void EmitAll(std::vector<Decision> decisions);
  // Logged here alone.
  void Note(Decision decision);
  Event EventOf(Decision decision) const;
  std::string NameOf(NodeId node) const { return hs::NameOf(membership_.members(), node); }

  const Tunables tunables_;
  const ClusterId cluster_;
  const NodeId self_;
  const Time started_;
  Now now_;
  Prng prng_;  // shared by planning and fetching
  MemberMeta meta_;

  // Who is here, and how to reach them:
  Membership membership_;
  MemberNews member_news_;
  std::uint64_t member_changes_ = 1;
  NameClaim name_;
  Routing routing_;
  Carrier carrier_;
  Dialing dialing_;
  WayOut way_out_;
  WaysTold ways_;
  LanSearch lan_;
  Company company_;
  const bool asks_lan_;
  bool hears_straight_ = true;  // the datagram at hand came from its sender without relays
  Time requests_at_{};          // this box last carried traffic
  Duration routes_late_{};      // this node, as routing was told

  // What was asked for, and what is said of the cluster:
  IntentStore intent_;
  Wanted wanted_;
  FormatWatch formats_;
  std::set<NodeId> drained_;
  std::set<NodeId> removed_;                       // by people
  std::vector<ClientWrite> early_writes_;          // came before the others were found
  std::map<std::string, std::string> changed_by_;  // by the document's key, until its event tells it
  Board board_;
  Agreement agreement_;
  Membership::SetDigests digests_{};  // as gossip says them
  bool table_known_ = false;          // Sight::table_known
  bool intent_known_ = false;         // Sight::intent_known
  bool agreed_ = false;               // the documents were found equal to another member's since the start
  bool newcomer_ = false;             // it started without documents, and no member has vouched for them
  bool asked_for_documents_ = false;
  bool prompt_ = false;          // as membership was told
  bool documents_lost_ = false;  // work ran here at the start, and not one document was on the disk

  // Regions and roles:
  RegionMap map_;
  mutable RegionWords words_;
  RegionScope scope_;
  Leadership leadership_;
  Time lead_at_{};
  RegionView region_;
  NodeId steward_;  // zero: not known at the moment
  StrainGauge strain_;
  DiskGauge disk_;
  std::vector<Condition> site_troubles_;
  std::vector<Condition> box_troubles_;
  bool devices_known_ = false;  // the labels say which there are

  // What every node does:
  Supervisor supervisor_;
  Orders orders_;
  BundleShelf shelf_;
  WorkNotes notes_;
  VolumeLease lease_;
  std::optional<DiskClaim> claim_;
  std::uint64_t start_writes_ = 0;
  std::vector<FenceHold> fences_;
  std::vector<MirrorOrder> mirror_orders_;
  std::vector<MirrorStatus> mirrors_;  // of this box
  MirrorOrderWriter mirror_writer_;
  Time mirrors_at_ = kNever;
  std::map<std::string, Time> hidden_from_;  // by mirror that holds its writes: when doors drop its services
  std::uint64_t controller_writes_ = 0;
  std::map<ReplicaId, StartReplica> held_back_;  // until their volumes are known to be here
  OwnReport own_report_;
  DoorKeeper door_;
  ServingBook serving_;
  bool box_fell_ = false;  // replicas were here, and none was alive at the start
  MetricWatch metrics_;
  LoadBook load_book_;
  TellPace load_told_;  // to our monitor
  Departure departure_;
  Time parting_since_ = kNever;
  Shutdown shutdown_;
  SteadyView steady_view_;
  bool members_moved_ = true;  // since it was last told
  SteadyState steady_;
  SteadyPace steady_pace_;

  // What a node with a role does, made when it takes the role and gone when it gives it away:
  struct Monitor {
    SumPace summed;  // of whom it watches
    TellPace told;   // to the controller and its stand-by
  };
  std::optional<Monitor> monitor_;
  std::optional<Controller> controller_;

  // What outlives that, and what a stand-by needs before its election:
  ControlMemory memory_;
  ShareOfRegion share_;
  WorkEvidence evidence_;
  bool evidence_watched_ = false;

  Dirty dirty_;
  Outputs outputs_;
};

}  // namespace hs
