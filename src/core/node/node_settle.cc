// Brings what is derived up to date, in the order in which one thing follows from another.
#include <algorithm>
#include <utility>

#include "core/controller/counts.h"
#include "core/door/door_need.h"
#include "core/intent/mirror_notes.h"
#include "core/model/devices.h"
#include "core/node/node_impl.h"
#include "core/node/object_holders.h"
#include "core/placement/fleet.h"
#include "core/worker/needs.h"

namespace hs {
namespace {

// Of the write that a leaving node makes for itself. Nobody waits for its answer.
constexpr RequestId kUndrainRequest{~std::uint64_t{0} - 1};
constexpr Duration kDoorInUseFor = 10min;
// The controller's writes count from here. Each needs a number of its own, since the one before may be under way.
constexpr std::uint64_t kControllerRequests = std::uint64_t{3} << 62;

}  // namespace

void Node::Impl::Settle() {
  const Time now = now_.mono;
  // Each round can only dirty what comes later, save for leadership (our own metadata) and our own report.
  if (lead_at_ <= now) dirty_.members = true;
  if (own_report_.NextDeadline() <= now && own_report_.EndTroubles(now)) dirty_.statuses = true;
  if (mirrors_at_ <= now || (claim_ && claim_->NextDeadline() <= now)) dirty_.statuses = true;
  for (int round = 0; dirty_.Any(); ++round) {
    HS_CHECK(round < 10);
    const Dirty dirty = std::exchange(dirty_, kClean);
    steady_pace_.Stale();
    if (dirty.documents) SettleServices();
    if (dirty.documents || dirty.versions) SettleDrains();
    if (dirty.members) SettleMembers();
    if (membership_.PresentCount() == 1 && table_known_ && !intent_known_)
      intent_known_ = !LacksWhatWasAsked();
    if (dirty.members || dirty.plans) SettleRegion();
    if (lead_at_ <= now) SettleLeadership();
    if (dirty.members || dirty.plans) SettleSteward();
    if (dirty.plans && !Stewards()) ApplyLevels();
    if (dirty.members || dirty.plans) SettleShare();
    if (dirty.members || dirty.reports) WatchEvidence();
    if (dirty.members || dirty.plans || dirty.documents) SettleSlice(dirty.documents);
    if (dirty.members || dirty.plans || dirty.reports) SettleKeepers();
    if (dirty.bundles || dirty.documents || dirty.statuses) SettleBundles();
    if (dirty.documents || dirty.statuses) SettleDiskClaim();
    if (dirty.documents || dirty.statuses) SettleNotes();
    const bool others = map_.Several() && dirty.plans;  // the word of another region
    if (dirty.documents || dirty.statuses || dirty.members || dirty.reports || others) SettleMirrors();
    if (dirty.names || dirty.documents) SettleName();
    if (dirty.members || dirty.documents || dirty.plans || dirty.statuses) SettleReport();
    if (dirty.members || dirty.documents || dirty.reports || others) PlanSoon();
    if (dirty.documents || dirty.serving || (!door_.told() && (dirty.members || dirty.reports)))
      door_.Soon(now, membership_.PresentCount());
  }
  if (evidence_.NextDeadline() <= now) WatchEvidence();
  if (shelf_.NextDeadline() <= now) SettleBundles();
  if (notes_.NextDeadline() <= now) SettleNotes();
  if (NameDeadline() <= now) SettleName();
  if (controller_) SettlePlan();
  if (door_.NextDeadline() <= now) SettleDoor();
  SettleRoutes();
  SettleDigests();
  SettleSteady();
  shutdown_.IsAsked() ? SettleShutdown() : SettleParting();
  // Planning publishes slices and reports, which concern us as well.
  if (dirty_.Any()) Settle();
}

// ------------------------------------------------------------------------------------------------ what is asked for

void Node::Impl::SettleServices() {
  const Documents& documents = intent_.documents();
  const bool asked_anew = wanted_.Read(documents);
  if (asked_anew) mirror_orders_ = hs::MirrorOrders(documents);
  if (asked_anew) ReviseSpecs();
  const bool pauses = std::ranges::any_of(wanted_.asked(), [](const DesiredService& service) {
    return service.spec.singleton == Singleton::kPause;
  });
  if (std::exchange(prompt_, pauses) != pauses) AsMember(Membership::SetPrompt{pauses});
  if (controller_ && controller_->steward)
    controller_->steward->levels.DocumentsChanged(asked_anew ? &wanted_.asked() : nullptr);
  members_moved_ = true;  // whoever was removed is a document
  ApplyLevels();
  SettleRemoved();
}

// A hash does not cover the whole spec. So a replica may have its spec from an earlier revision: it ran before the deploy,
// or its order arrived before the documents.
void Node::Impl::ReviseSpecs() {
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const ServiceSpec* own = supervisor_.SpecOf(status.id);
    const auto newest = wanted_.specs().find(status.spec);
    if (own == nullptr || newest == wanted_.specs().end() || newest->second == *own) continue;
    SpecRevised revised{status.id, std::make_shared<const ServiceSpec>(newest->second)};
    const auto revise = [&](StartReplica& start) {
      start.spec = revised.spec;
      revised.start_revised = true;
    };
    if (const auto held = held_back_.find(status.id); held != held_back_.end()) revise(held->second);
    for (Output& output : outputs_) {
      if (auto* start = std::get_if<StartReplica>(&output); start != nullptr && start->id == status.id)
        revise(*start);
    }
    Supervise(revised);
    dirty_.statuses = true;
  }
}

// Boxes that get no work: people said so, or their version is too old.
void Node::Impl::SettleDrains() {
  const Documents& documents = intent_.documents();
  const auto drained_before = std::exchange(drained_, {});
  for (const auto& [key, document] : DocumentsUnder(documents, "drain/")) {
    if (const auto* drain = std::get_if<DrainOrder>(&document.body)) drained_.insert(drain->node);
  }
  for (Decision& news : formats_.Look(documents, membership_.members()))
    Leads() ? Emit(std::move(news)) : Note(std::move(news));
  drained_.insert(formats_.below().begin(), formats_.below().end());
  if (drained_ != drained_before) lead_at_ = now_.mono;
}

// Nodes whose key is no longer trusted: their documents are tombstones.
void Node::Impl::SettleRemoved() {
  std::set<NodeId> removed;
  for (const auto& [key, document] : DocumentsUnder(intent_.documents(), "node/")) {
    if (document.IsTombstone()) removed.insert(ParseKey(key)->node);
  }
  if (std::exchange(removed_, removed) == removed) return;
  dirty_.members = true;
  AsMember(Membership::Removed{std::move(removed)});
}

std::map<std::string, ServiceLevel> Node::Impl::LevelsNow(const Sight& sight) const {
  const bool ours = controller_ && controller_->steward;
  return ours ? LevelsByService(controller_->steward->levels.levels()) : PublishedLevels(sight);
}

// The services as they are to be now; whether that is news.
bool Node::Impl::ApplyLevels() {
  const Sight sight = See();
  const auto levels = LevelsNow(sight);
  const auto count = [&] { return CountReplicas(sight, memory_.starts); };
  auto replicas = ReplicasByLevels(wanted_.asked(), levels, count);
  if (wanted_.HasGlobal()) {
    const Fleet fleet(now_.mono, membership_.members(), drained_);
    for (std::size_t i = 0; i < replicas.size(); ++i) {
      const DesiredService& service = wanted_.asked()[i];
      if (service.spec.global && !service.done) replicas[i] = fleet.CountFor(service.spec);
    }
  }
  return wanted_.SetReplicas(replicas);
}

// ------------------------------------------------------------------------------------------------ who is here

void Node::Impl::SettleMembers() {
  if (wanted_.HasGlobal() && ApplyLevels()) PlanSoon();
  if (table_known_) TakeEarlyWrites();
  if (asks_lan_)
    Search(company_.Count(membership_.PresentCount(), membership_.members(), removed_, table_known_));
}

void Node::Impl::SettleRegion() {
  const MemberTable& members = membership_.members();
  if (map_.IsToBeDivided()) {
    scope_.Stale();
    if (map_.Divide(now_.mono, members, membership_.PresentCount(),
                    static_cast<std::size_t>(tunables_.region_max))) {
      dirty_.plans = dirty_.serving = true;
      if (const RegionId home = map_.Home(members); home != map_.own()) EnterRegion(home);
    }
  }
  if (map_.Gather(members)) scope_.Stale();
  if (map_.Several() || !scope_.IsEmpty()) SettleScope();
}

void Node::Impl::EnterRegion(RegionId region) {
  const RegionId before = map_.own();
  const std::size_t leaves = map_.leaves().size();
  Decision news{IsWithin(region, before) ? "region.split" : "region.merged", meta_.name,
                "region " + std::to_string(before) + " is now " + std::to_string(region) + ": " +
                    std::to_string(membership_.PresentCount()) + " members in " + std::to_string(leaves) +
                    (leaves == 1 ? " region" : " regions")};
  map_.Enter(now_.mono, region);
  Leads() ? Emit(std::move(news)) : Note(std::move(news));
  meta_.region = region;
  lead_at_ = now_.mono;
  PlanNow();
  if (controller_) controller_->voice().Drop();
  dirty_.reports = true;
  AsMember(Membership::SetMeta{meta_});
}

// Whose reports are kept here, and to whom links are held.
void Node::Impl::SettleScope() {
  auto change = scope_.Step(now_.mono, membership_.members(), map_, See().summaries);
  if (!change) return;
  if (map_.Several() && controller_) controller_->KeepOnly(map_.Here(membership_.members()));
  if (change->linked) AsMember(Membership::SetRegion{std::move(*change->linked)});
  if (!change->told) return;
  dirty_.serving = true;  // of whom there is no report any more, the summary counts
  serving_.ForgetReports();
  Observe(std::move(*change->told));
}

void Node::Impl::SettleLeadership() {
  lead_at_ = kNever;
  LeadershipOutcome outcome = leadership_.Step(now_.mono, {.members = map_.Here(membership_.members()),
                                                           .drained = drained_,
                                                           .table_known = table_known_,
                                                           .holds_work = !supervisor_.statuses().empty(),
                                                           .strained = strain_.strained(),
                                                           .disk = disk_.fault(),
                                                           .region = map_.own()});
  region_ = std::move(outcome.view);
  const auto own = std::ranges::find(region_.monitors, self_, &MonitorView::monitor);
  if (own == region_.monitors.end()) monitor_.reset();
  if (own != region_.monitors.end() && !monitor_) monitor_.emplace();
  if (!Leads()) controller_.reset();
  if (Leads() && !controller_) {
    controller_.emplace(self_, now_.mono);
    share_.ReadAnew();
  }
  SettleSteward();
  if (outcome.own == meta_.roles) return;
  meta_.roles = outcome.own;
  AsMember(Membership::SetMeta{meta_});
  for (RoleChange& change : outcome.changes) {
    // What every node is from its start is not told as news.
    const bool given = change.role != Role::kWorker && change.role != Role::kDoor;
    const std::string kind = std::string("role.") + ToString(change.role);
    if (given || !change.taken) Emit({change.taken ? kind : kind + "-ended", meta_.name, change.cause});
    if (change.taken) {
      own_report_.TakeRole({change.role, now_.wall_ms, std::move(change.cause)});
    } else {
      own_report_.DropRole(change.role);
    }
    dirty_.statuses = true;
  }
}

void Node::Impl::SettleSteward() {
  steward_ = map_.FindSteward(membership_.members(), region_.controller);
  if (!controller_) return;
  std::optional<Steward>& steward = controller_->steward;
  if (!Stewards()) return steward.reset();
  if (steward) return;
  steward.emplace();
  EmitAll(steward->levels.Open(See()));
  ApplyLevels();
}

void Node::Impl::SettleShare() {
  if (share_.Read(See())) PlanNow();
}

// ------------------------------------------------------------------------------------------------ work here

// Our slice, if the controller that we elect made it in its present term. `specs`: what it refers to may have changed.
void Node::Impl::SettleSlice(bool specs) {
  if (departure_.FollowsNobody()) return;
  auto taken = orders_.Take(board_.Slice(region_.controller, self_), region_.term, wanted_.specs(), specs);
  if (!taken) return;
  // Orders are weighed at once, and by the health of the keepers that they name as it is now.
  SettleKeepers(taken->before.get());
  Supervise(taken->order);
}

// Only keepers that our own orders name matter to us, and those of the slice whose orders stand until the next is handed
// over.
void Node::Impl::SettleKeepers(const RecordBody* standing) {
  if (!orders_.slice()) return;
  Supervise(HealthyKeepers(KeepersNamed({orders_.slice().get(), standing}), board_, membership_.members(),
                           See().summaries));
}

void Node::Impl::SettleBundles() {
  const std::set<Digest> needed = BundlesNeeded(wanted_.specs(), supervisor_);
  for (auto& output : shelf_.Step({.now = now_.mono,
                      .members = membership_.members(),
                      .board = board_,
                      .regional = map_.Several(),
                      .needed = needed,
                      .tight = disk_.tight()},
                                  prng_)) {
    if (auto* fetch = std::get_if<FetchBundle>(&output)) {
      outputs_.emplace_back(std::move(*fetch));
      continue;
    }
    const Digest digest = std::get<DropBundle>(output).digest;
    Supervise(BundleDropped{digest});
    outputs_.emplace_back(DropBundle{digest});
    Note({"bundle.dropped", digest.Short(), "no revision that is kept and no replica here refers to it"});
    dirty_.statuses = true;
  }
}

void Node::Impl::SettleNotes() {
  std::set<ReplicaId> held, unfit;
  for (const auto& [id, start] : held_back_) {
    held.insert(id);
    if (DeviceMissedBy(start) != nullptr) unfit.insert(id);
  }
  const auto paths = [this](const ServiceSpec& spec) { return PathsToRecord(spec); };
  const auto elsewhere = [this](const std::string& service) {
    return RunsOnAnotherBox(service, self_, See().Reports(), membership_.members());
  };
  if (const auto write =
          notes_.Step(now_.mono, self_, intent_.documents(),
                      {wanted_.specs(), supervisor_, held, unfit, paths, elsewhere}, KnowsPlaces()))
    Intend(*write);
}

void Node::Impl::SettleReport() {
  NodeReport report;
  report.replicas = supervisor_.statuses();
  for (ReplicaStatus& status : report.replicas) {
    const ServiceSpec* spec = supervisor_.SpecOf(status.id);
    if (const auto held = held_back_.find(status.id); held != held_back_.end()) {
      if (std::string why = WhyFenced(held->second); !why.empty()) {
        status.SetError(std::move(why));
        continue;
      }
    }
    if (spec == nullptr || spec->mounts.empty()) continue;
    if (const auto held = held_back_.find(status.id); held != held_back_.end()) {
      const std::string* device = DeviceMissedBy(held->second);
      if (device == nullptr) status.SetError(WhyHeldBack(*spec));
      if (device != nullptr) status.SetError(std::string(kNoDevice) + *device, ReasonCode::kDeviceMissing);
    }
    if (!IsServing(status) && (mirror_orders_.empty() || !IsRoutable(status))) continue;
    std::string lacks = WhyNotReady(intent_.documents(), self_, *spec);
    if (lacks.empty()) lacks = WhyMirrorHides(*spec);
    if (lacks.empty()) continue;
    status.state = ReplicaState::kStarting;
    status.health = Health::kUnknown;
    status.SetError(std::move(lacks));
  }
  report.plan = orders_.stamp();
  report.bundles.assign(shelf_.held().begin(), shelf_.held().end());
  report.allotments = orders_.allotments();
  report.troubles.insert(report.troubles.end(), site_troubles_.begin(), site_troubles_.end());
  report.troubles.insert(report.troubles.end(), box_troubles_.begin(), box_troubles_.end());
  for (const Condition& trouble : mirror_writer_.troubles()) report.troubles.push_back(trouble);
  if (claim_ && claim_->IsDoubted()) report.troubles.push_back(claim_->Trouble(meta_.name));
  if (disk_.fault() != DiskFault::kNone)
    report.troubles.push_back({disk_.Trouble(), {ReasonCode::kDiskFault}});
  auto news = own_report_.Complete(std::move(report));
  if (!news) return;
  Publish(RecordKind::kNodeReport, 0, std::move(*news));
  dirty_.reports = true;
}

// A box that fell has no door that serves. A restarted agent finds one: until the others have said what they run, its own
// table would name only this box's replicas, and taking the others out would refuse requests that the door can serve.
void Node::Impl::SettleDoor() {
  const Sight sight = See();
  if (!door_.told() && !box_fell_ && !sight.KnowsWhatRuns())
    return door_.Wait(std::max(started_, map_.own_since()) + tunables_.start_patience);
  const auto table = door_.Take(now_.mono, DoorTableOf(sight, removed_));
  if (table == nullptr) return;
  outputs_.emplace_back(ApplyDoor{table});
  OthersAway away = WhoNeedsOthers(supervisor_, wanted_.services(), *table);
  if (away.needed_by != supervisor_.needing_others()) Supervise(std::move(away));
  SettleWatchedPaths(*table);
}

// Paths are watched for the sake of requests. In a large cluster idle doors watch none: a box with a replica would
// answer to all of them.
void Node::Impl::SettleWatchedPaths(const DoorTable& table) {
  const bool in_use =
      membership_.PresentCount() <= Membership::kSmallCluster || now_.mono - requests_at_ < kDoorInUseFor;
  const bool forwards = meta_.door && in_use && NeedsHaproxy(wanted_.services(), table, true);
  auto boxes = forwards ? BoxesBehind(table) : std::vector<NodeId>{};
  if (auto watch = ways_.Watch(std::move(boxes), meta_.relays)) Reach(std::move(*watch));
}

// ------------------------------------------------------------------------------------------------ control

void Node::Impl::PlanSoon() {
  if (controller_)
    controller_->PlanSoon(map_.Several() ? map_.Here(membership_.members()).size()
                                         : membership_.PresentCount());
}

void Node::Impl::PlanNow() {
  if (controller_) controller_->PlanNow(now_.mono);
}

void Node::Impl::SettlePlan() {
  if (controller_->IsTimeToPlan(now_.mono)) Plan();
  if (auto report = controller_->voice().TakeDue(now_.mono))
    Publish(RecordKind::kRegionReport, 0, std::move(*report));
}

void Node::Impl::Plan() {
  // Quotas come and go, and boxes with them, also where nothing is measured.
  const auto& steward = controller_->steward;
  if (steward && steward->levels.IsOverdue(now_.mono) && See().KnowsWhatRuns()) MoveLevels();
  if (ActsAlone()) intent_known_ = true;
  Controller::Input input{.evidence = evidence_.verdicts()};
  for (const NodeId& id : company_.unseen()) {
    if (!removed_.contains(id)) input.unmet.push_back(NameOf(id));
  }
  Controller::Outcome outcome = controller_->Plan(See(), input, memory_, share_, prng_);
  EmitAll(std::move(outcome.events));
  for (PlanSlice& slice : outcome.slices) {
    const std::uint64_t sub = slice.node.Prefix64();
    dirty_.plans = true;
    Publish(RecordKind::kPlanSlice, sub, std::move(slice));
  }
  if (outcome.report) Publish(RecordKind::kRegionReport, 0, std::move(*outcome.report));
  WriteAsController(std::move(outcome.writes));
}

void Node::Impl::WriteAsController(Writes writes) {
  if (!writes.empty())
    Intend(ClientWrite{RequestId{kControllerRequests + ++controller_writes_}, std::move(writes)});
}

void Node::Impl::WatchEvidence() {
  const bool judges = Leads() || region_.standby == self_;
  const bool watch = judges || monitor_.has_value();
  if (!std::exchange(evidence_watched_, watch) && !watch) return;
  const Sight sight = See();
  const auto is_down = [](const auto& entry) { return entry.second.state == MemberState::kAgentDown; };
  const bool calm = !judges || (evidence_.IsIdle() && std::ranges::none_of(sight.Here(), is_down));
  const NodeReports reports = calm ? NodeReports{} : sight.Reports();
  Weigh(EvidenceWatch{judges, &sight.Here(), &reports, &wanted_.specs(), self_, monitor_.has_value()});
}

// ------------------------------------------------------------------------------------------------ ways to others

void Node::Impl::SettleRoutes() {
  const Duration late = membership_.lateness();
  if (std::exchange(routes_late_, late) != late) Reach(OwnLateness{late});
  if (meta_.dials_out && ways_.IsDialingDue(now_.mono, routing_, dialing_)) SettleDialing();
  if (auto detours = ways_.Detours(membership_.members(), routing_))
    outputs_.emplace_back(std::move(*detours));
  if (auto reach = ways_.Reach(now_.mono, routing_)) Publish(RecordKind::kReach, 0, std::move(*reach));
}

void Node::Impl::SettleDialing() {
  if (dialing_.Step(now_.mono, membership_.members(), routing_)) {
    meta_.relays = dialing_.relays();
    AsMember(Membership::SetMeta{meta_});
    if (auto watch = ways_.Watch(meta_.relays)) Reach(std::move(*watch));
    std::string names;
    for (const NodeId& relay : meta_.relays) names += (names.empty() ? "" : ", ") + NameOf(relay);
    Note({"route.lines", meta_.name,
          "this box accepts no connections: it dials out to " + (names.empty() ? "nobody" : names)});
  }
  if (auto lines = ways_.Lines(membership_.members(), meta_.relays)) outputs_.emplace_back(std::move(*lines));
}

// ------------------------------------------------------------------------------------------------ the whole

void Node::Impl::SettleDigests() {
  const Membership::SetDigests digests{intent_.digest(), board_.digest(), board_.region_digest()};
  if (digests == digests_) return;
  digests_ = digests;
  steady_pace_.Stale();
  AsMember(digests_);
}

void Node::Impl::SettleSteady() {
  if (steady_view_.NextDeadline() <= now_.mono) {
    members_moved_ = true;
    steady_pace_.Stale();
  }
  if (!steady_pace_.IsTime(now_.mono, membership_.PresentCount())) return;
  if (controller_) {
    if (auto report = controller_->TellWhetherAllAgree(See()))
      Publish(RecordKind::kRegionReport, 0, std::move(*report));
  }
  const bool was_steady = steady_.steady;
  steady_ = JudgeSteady(See(), steady_, share_.Knows(map_.own()));
  // Then all present members hold the same documents, also those that run replicas.
  if (newcomer_ && steady_.steady && membership_.PresentCount() == membership_.members().size() &&
      membership_.PresentCount() > 1 && !documents_lost_)
    Agree();
  if (std::exchange(members_moved_, false) || (steady_.steady && !was_steady))
    steady_view_.Observe(now_.mono, membership_.members(), removed_, steady_.steady);
}

// ------------------------------------------------------------------------------------------------ name and end

// A node that leaves keeps the name it has.
Time Node::Impl::NameDeadline() const {
  const bool settles = table_known_ && departure_.stage() == Departure::Stage::kStaying;
  return settles ? name_.NextDeadline() : kNever;
}

void Node::Impl::SettleName() {
  if (!table_known_ || departure_.stage() != Departure::Stage::kStaying) return;
  const Member* other = name_.Step(now_.mono, membership_.members(), self_, meta_.name);
  if (other == nullptr) return;
  const std::string theirs = other->meta->address.ToString();
  const std::string taken = std::exchange(meta_.name, meta_.name + "-" + self_.Short());
  AsMember(Membership::SetMeta{meta_});
  Emit({"member.renamed", meta_.name,
        "the name " + taken + " belongs to the node at " + theirs + ": this one, at " +
            meta_.address.ToString() + ", has another; choose one with --name"});
}

void Node::Impl::SettleParting() {
  const bool removed = removed_.contains(self_);
  const auto here = supervisor_.statuses();
  const bool hands_over = HandsSeatsOver();
  const bool moves_objects = departure_.stage() == Departure::Stage::kDraining &&
                             HasObjectsToMove(membership_.members(), intent_.documents(), self_);
  switch (departure_.Step({.now = now_.mono,
                           .removed = removed,
                           .drained = drained_.contains(self_),
                           .idle = here.empty() && !hands_over,
                           .ended = !hands_over && std::ranges::all_of(here,
                                                                       [](const ReplicaStatus& status) {
                                                                         return status.state ==
                                                                                ReplicaState::kDone;
                                                                       }),
                           .keeps_copy = KeepsMirrorCopy() || moves_objects})) {
    case Departure::Next::kNothing:
      return;
    case Departure::Next::kStay:
      return Emit({"member.staying", meta_.name, "the drain was cancelled: it does not leave"});
    case Departure::Next::kStopWork:
      return StopAll(removed ? "this node was removed from the cluster" : "this node leaves");
    case Departure::Next::kSayGoodbye:
      return SayGoodbye();
  }
}

// It ends without a goodbye: a member that has left counts neither for majorities nor as a holder of objects.
void Node::Impl::SettleShutdown() {
  Shutdown::Input input{.now = now_.mono, .has_processes = supervisor_.HasProcesses()};
  if (shutdown_.stage() == Shutdown::Stage::kMoving) {
    input.moving = ServicesToMove(See(), supervisor_, Slice());
    input.moving.merge(MirroredServicesToMove());
    input.shortages = steady_.shortages;
  }
  switch (shutdown_.Step(input)) {
    case Shutdown::Next::kNothing:
      return;
    case Shutdown::Next::kStopWork:
      for (const std::string& service : input.moving)
        Emit({"replica.not-moved", service, meta_.name + " shuts down before another box has taken over"});
      return Supervise(BoxShutsDown{StopOrderOf(wanted_.services(), supervisor_), true});
    case Shutdown::Next::kEnd:
      outputs_.emplace_back(Gone{});
      return;
  }
}

void Node::Impl::StopAll(const std::string& cause) {
  SliceReceived order;
  order.slice.node = self_;
  for (const ReplicaStatus& status : supervisor_.statuses())
    order.slice.assignments.push_back({status.id, status.service, status.spec, status.id, cause});
  Supervise(order);
  // What the order makes due now is not left for a deadline that has passed.
  if (supervisor_.NextDeadline() <= now_.mono) Supervise(Tick{});
}

void Node::Impl::SayGoodbye() {
  if (removed_.contains(self_)) {
    // Nobody listens to it any more.
    const std::string cause =
        "this node was removed from cluster " + cluster_.Short() + ", which no longer trusts its key";
    Note({"member.removed", meta_.name, cause});
    outputs_.emplace_back(Gone{cause});
    return;
  }
  // A box that comes back takes work again.
  if (drained_.contains(self_)) Intend(ClientWrite{kUndrainRequest, {{DrainKey(self_), std::monostate{}}}});
  AsMember(Membership::Leave{});
}

}  // namespace hs
