// Plans one service: which replicas stay, which stop in favour of which successor, and how many start.
//
// This file uses three terms. A replica *stays* if it is not being stopped. A staying replica is *good* if it
// runs the desired version and may remain on its box, which rules out a drained box. Every other staying
// replica is *passing*: it serves only until a good replica can take over.
#pragma once

#include <algorithm>

#include "base/text.h"
#include "core/model/places.h"
#include "core/placement/gathering.h"
#include "core/placement/inventory.h"

namespace hs {

// Returns whether the replica has exited too often, or has been unhealthy for too long.
bool HasFailed(const ReconcileInput& input, const Piece& piece);
// Returns whether the replica has been restarted too often. Failing health checks alone do not count.
bool HasEndedOften(const Piece& piece);
// Returns whether a rollout of the service is in progress, and has not failed.
bool IsRenewing(const ReconcileInput& input, const DesiredService& service, const ServicePieces& found);

class ServicePlan {
 public:
  // `hold_starts` says why nothing may start yet, or is empty. `moves_under_way` counts the moves in the
  // whole region.
  ServicePlan(const ReconcileInput& input, Fleet& fleet, Prng& prng, const std::string& hold_starts,
              std::int64_t moves_under_way, PlanDraft& draft)
      : input_(input),
        fleet_(fleet),
        prng_(prng),
        hold_starts_(hold_starts),
        moves_under_way_(moves_under_way),
        draft_(draft) {}

  // Collects the facts about a service that other services' plans need. Call it for every wanted service
  // before the first Remove or Decide.
  void Survey(const DesiredService& service, const ServicePieces& found);
  // Stops all replicas of a service that is no longer wanted, without waiting for successors.
  void Remove(std::string_view name, std::vector<Piece>& pieces);
  // Delays stopping `service` until the service `caller`, which depends on it, has stopped. The assignments
  // of `service` stay unchanged meanwhile.
  void AwaitCaller(const std::string& service, const std::string& caller, std::vector<Piece>& pieces);
  void Decide(const DesiredService& service, ServicePieces& found);

 private:
  struct Counts {
    std::uint32_t stay = 0, healthy = 0;
    std::uint32_t good = 0, good_healthy = 0, good_stuck = 0;
    // Counts the replicas of the wanted version that have been healthy for as long as the update policy
    // requires.
    std::uint32_t good_proven = 0;
    // Counts the replicas of the desired version that have not failed, but have not been healthy long enough
    // for the rollout to continue.
    std::uint32_t good_settling = 0;
    // Counts the replicas that have an old version or must leave their box. They serve until they are
    // replaced.
    std::uint32_t passing = 0;
    std::uint32_t old = 0;  // replicas of another version that are not stopping
    std::uint32_t old_healthy = 0;
    std::uint32_t leaving = 0;
  };
  struct Wanted {
    std::uint32_t of_new = 0;
    std::uint32_t of_old = 0;
  };
  struct Outline {
    const DesiredService* wanted = nullptr;
    bool healthy = false, done = false;
    // Whether a replica of the wanted version has started, is healthy, or has failed.
    bool new_started = false, new_healthy = false, new_failed = false;
    bool old_stays = false;  // a replica of another version runs, and is not told to stop
    // True if at least one replica of the service is healthy, and no further replica is still being waited
    // for. It is also true if this region needs no replica, unless the service runs in other regions and has
    // no known healthy replica there.
    bool serves = false;
    ReplicaId survivor;    // a healthy replica of the service
    bool renewed = false;  // All the service's replicas have the wanted version, and at least one is healthy.
    // Points to the service if it should have replicas but has none yet. Otherwise, and for a global service,
    // it is null.
    const DesiredService* absent = nullptr;
    // Points to the service if it may be one node of a clustered application, such as a replicated database.
    // Otherwise it is null.
    const DesiredService* member = nullptr;
    bool changes = false;         // A replica is being replaced, or the new version is starting.
    std::vector<BoxIndex> boxes;  // the boxes of the replicas that stay
    const std::vector<Piece>* pieces = nullptr;
    bool overlaps = false;      // A rollout has a second copy, whose memory will be free again.
    BoxIndex claimed = kNoBox;  // the box on which memory is kept for the next replica
  };
  // A replica that may be stopped to free its memory.
  struct Yielder {
    const Piece* piece = nullptr;
    const ServiceSpec* spec = nullptr;
    bool is_extra = false;  // Its service keeps its minimum without it.
  };

  // Why the wanted version does not start yet.
  struct Wait {
    std::string words{};    // what is awaited, such as "db to be healthy"; empty: nothing
    std::string failed{};   // the service that is waited for, if its wanted version has failed
    std::string service{};  // the service that is waited for
  };
  // A replica that is not of a wanted version, and has not ended.
  struct Outgoing {
    std::string service;
    SpecHash spec;
    BoxIndex box = kNoBox;
  };

  bool Good(const Piece& piece) const { return piece.spec == service_->hash && WellPlaced(piece); }
  bool WellPlaced(const Piece& piece) const {
    return !fleet_.Drained(piece.box) && !Stranded(piece) && !Astray(piece) && !IsAtFault(piece);
  }
  bool Stranded(const Piece& piece) const;
  bool IsIllEquipped(const Piece& piece, const ServiceSpec& spec) const;
  std::string WhyStranded(const Piece& piece) const;
  Counts Count() const;
  void Stay(Piece& piece, std::string cause);
  void Leave(Piece& piece, std::string cause);

  // service_affinity.cc: services that must share a box, and services that replace a removed service
  NodeId BoundTo() const;  // Returns the box of the service's affinity group, or zero.
  bool HasReported(NodeId box) const;
  bool Astray(const Piece& piece) const;
  ServiceSpec InItsPlace(const ServiceSpec& spec) const;
  bool MustLeaveRegion() const;
  std::string WhyNoPlace(Fleet::NoPlace& none) const;
  const Outline* Heir(const std::string& service) const;
  std::set<ReplicaId> InTheWayOf(const Outline& heir, const std::vector<Piece>& pieces);
  bool IsFellow(const Outline& other) const;
  std::string AwaitedMember() const;
  std::vector<const Outline*> OtherNumbers(const DesiredService& service) const;
  std::string AwaitedNumber() const;
  bool WaitsForItsTurn(const Piece& piece);
  bool IsCoveredByItsSet(const Outline& number) const;
  void FallBackOtherNumbers();
  bool SpreadFellows();

  // service_paths.cc: services that mount host paths
  NodeId BoxOfSharer(const std::vector<DataPlace>& paths) const;
  void FindBoxOfPaths();
  BoxIndex BoxWithItsFiles(const ServiceSpec& place) const;

  // service_order.cc: which service waits for which
  void SurveyVersions(const DesiredService& service, const ServicePieces& found);
  bool RunsToItsEnd() const;
  bool WasAwaited(const std::string& service) const;
  std::vector<Dependency> IndirectDependenciesOf(const ServiceSpec& spec) const;
  bool DependsOn(const ServiceSpec& spec, const std::string& service) const;
  Wait WaitFor(const Dependency& dependency, bool first) const;
  Wait WaitForDependencies() const;
  Wait WaitForPredecessors() const;
  std::string AwaitedVersion() const;
  void FindWhatIsAwaited();
  const ServiceSpec* StandIn() const;

  // service_rollout.cc: how a new version takes over, and when it has failed
  bool Failed(const Piece& piece) const;
  bool IsWellFor(const Piece& piece, Duration time) const;
  bool IsProven(const Piece& piece) const { return IsWellFor(piece, service_->spec.update.monitor); }
  bool IsSettled(const Piece& piece) const {
    return IsWellFor(piece, std::max(service_->spec.update.monitor, service_->spec.update.delay));
  }
  std::uint32_t AtOnce() const { return std::max(service_->spec.update.parallelism, 1U); }
  std::uint32_t NewAtMost() const;
  bool GateKeepsOld() const;
  void NoteTrial();
  bool IsOnTrial() const { return draft_.on_trial.contains(service_->hash); }
  void FindFailedRollout();
  std::string AilingWords(const Piece& piece) const;
  bool Tolerates(std::uint32_t failures) const;
  void FallBack();
  void FallBackIfDataUnchanged();
  void Await(const std::string& words, const std::string& other = "");
  Wanted HowManyToStart() const;
  const ServiceSpec* ProvenOldSpec() const;
  const ServiceSpec* LostOldSpec() const;
  const ServiceSpec* MostFrequentOld(const std::map<SpecHash, std::uint32_t>& counts) const;
  bool InRedeploy() const { return Count().old > 0 || LostOldSpec() != nullptr; }

  // service_faults.cc: boxes on which the version does not start
  void FindFaultyBox();
  bool HasRoomBeside(BoxIndex box) const;
  bool IsAtFault(const Piece& piece) const;
  ServiceSpec WhereItMayRun(const ServiceSpec& spec, SpecHash version) const;

  // service_outliers.cc: replicas that pass their health check and answer badly
  void ReplaceSick();

  // service_ended.cc: services that run to completion
  bool IsAskedFor(SpecHash version) const;
  void SetAsideEnded();
  void StopFormer();

  // service_in_place.cc: services that must not run twice, and global services
  bool MustStopFirst() const;
  bool RunGoesOn() const;
  void DecideInPlace();
  void DecideOnEach();
  void LeaveForNew(Piece& piece);

  // service_memory.cc: replicas that do not fit into memory
  Urgency UrgencyOfNext(std::uint32_t present) const;
  bool AwaitsFirstMeasure() const;
  bool AwaitsMeasureOf(BoxIndex box);
  void KeepClaimedMemory(const DesiredService& service, const ServicePieces& found);
  std::vector<Yielder> YieldersOn(BoxIndex box, Urgency urgency) const;
  std::optional<std::vector<Yielder>> NeededYieldersOn(BoxIndex box, Urgency urgency,
                                                       bool may_displace) const;
  bool FreeMemory(const std::vector<BoxIndex>& boxes, Urgency urgency, bool may_displace);
  void Displace(const std::string& service, const Piece& piece, std::string cause);
  Headroom RoomBeside(const Piece& piece, bool without_leaks) const;
  void WithdrawKilled();
  bool IsRetryDue();
  BoxIndex BoxBesideOld(const ServiceSpec& place) const;
  std::string RolloutAhead() const;
  std::string RunAhead(const std::vector<BoxIndex>& boxes, Urgency urgency) const;
  void NoteStoppedFirst();
  bool StopFirstForMemory();
  bool AwaitsMemory(const ServiceSpec& place, Urgency urgency);

  // service_start.cc: where new replicas start
  void Start(const ServiceSpec& spec, SpecHash hash, std::uint32_t count, const char* what);
  BoxIndex ClosedBoxOfData(const ServiceSpec& place, bool is_first) const;
  void ReportShortage(const ServiceSpec& place, std::uint32_t count, Urgency urgency);
  void Put(BoxIndex box, const ServiceSpec& spec, Assignment assignment);

  bool Paused();
  bool AwaitsTheOtherPart();
  void TakeBackStops();
  void SpreadAll();
  void ChooseStops();
  Piece* Successor(const Piece& piece);
  bool MoveUnderWay();
  bool WorthWaitingFor(const Piece& piece) const;
  void FinishMoves();
  std::optional<Fleet::Move> ReliefBy(const Outline& outline, const ServiceSpec& place,
                                      const Piece& piece) const;
  std::pair<std::optional<Fleet::Move>, const Piece*> FindRelief(const ServiceSpec& place) const;
  BoxIndex OtherBoxFor(const Outline& outline, ServiceSpec place, const Piece& piece) const;
  void ClaimFromMovable(BoxIndex box);
  std::optional<Fleet::Move> MoveOutOfTheWay(const ServiceSpec& place, const Piece& piece) const;
  void BeginMove();
  Gathering GatheringOf(const Pull* pull) const {
    return {fleet_, *service_, pull, input_.survivors_elsewhere.contains(service_->spec.name)};
  }
  std::set<ReplicaId> Twins() const;
  Piece* NextVictim(const Counts& counts, const std::set<ReplicaId>& twins);
  bool HasSurvivor(const Piece& victim) const;
  bool AllAreTwins() const;
  bool OnlyHere() const;
  ReplicaId SurvivorFor(const Piece& victim) const;
  // Adds the replicas' assignments to the plan. Their reason strings are moved out of `pieces`.
  void Emit(const std::string& name, std::vector<Piece>& pieces);
  void SayPending();

  const ReconcileInput& input_;
  Fleet& fleet_;
  Prng& prng_;
  const std::string& hold_starts_;
  std::int64_t moves_under_way_;
  PlanDraft& draft_;
  std::map<std::string, Outline> outlines_;
  std::map<std::string, NodeId> group_boxes_;  // the box of each affinity group's first replica
  // Maps each removed service to the service that replaces it, if there is one.
  std::map<std::string, std::string> heirs_;
  std::set<std::string> awaited_ends_;    // services that others wait for to complete
  std::set<std::string> network_owners_;  // services whose network another service uses
  std::vector<Outgoing> outgoing_;
  std::vector<const Piece*> removed_;  // the stopping replicas of services that are not wanted

  // These fields describe the service that is being planned.
  const DesiredService* service_ = nullptr;
  // A copy of the service whose replica count excludes the replicas that have completed.
  DesiredService rest_;
  ServicePieces* found_ = nullptr;
  Spread spread_;
  BoxIndex faulty_ = kNoBox;       // the only box on which the version fails
  const Piece* failed_ = nullptr;  // the replica whose failure stopped the rollout
  std::string failed_cause_;
  bool held_ = false;  // The rollout may not replace an old replica yet.
  Wait wait_;
  NodeId path_box_;  // The box to which a host path ties new replicas, or zero if there is none.
  // The record of the box that has the data in the service's host path, or null. New replicas must run there.
  const PathRecord* followed_ = nullptr;
  std::uint32_t started_ = 0;
};

}  // namespace hs
