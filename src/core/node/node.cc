#include "core/node/node.h"

#include <algorithm>
#include <utility>

#include "core/intent/affinity_groups.h"
#include "core/intent/format_check.h"
#include "core/intent/identities.h"
#include "core/intent/path_notes.h"
#include "core/mirror/world.h"
#include "core/model/mounts.h"
#include "core/model/places.h"
#include "core/node/node_impl.h"
#include "core/worker/one_writer.h"

namespace hs {

Node::Node(const Tunables& tunables, BootState boot, Now now, const DiskStart* disk)
    : impl_(std::make_unique<Impl>(tunables, std::move(boot), now, disk)) {}
Node::~Node() = default;
Outputs Node::Step(Now now, const Input& input) { return impl_->Step(now, input); }
Time Node::NextDeadline() const { return impl_->NextDeadline(); }
NodeView Node::View(Now now, DocumentsSeen* seen) const { return impl_->View(now, seen); }
const MemberTable& Node::Members() const { return impl_->membership_.members(); }
const std::vector<DesiredService>& Node::Services() const { return impl_->wanted_.services(); }
std::uint64_t Node::MemberChanges() const { return impl_->member_changes_; }
const SteadyState& Node::Steady() const { return impl_->steady_.state(); }
WallMs Node::MedianWall(Now now) const { return impl_->intent_.MedianNow(now.wall_ms); }
std::uint64_t Node::IntentDigest() const { return impl_->intent_.digest(); }
Format Node::DocumentsFormat() const { return impl_->excluded_.formats().format(); }
const std::vector<Allotment>& Node::Held() const { return impl_->orders_.allotments(); }
const PlanSlice* Node::Slice() const { return impl_->Slice(); }
Following Node::following() const { return {impl_->roles_.region().controller, impl_->orders_.stamp()}; }
std::vector<std::shared_ptr<const RecordBody>> Node::Events() const { return impl_->board_.Events(); }
bool Node::LeadsRegions() const { return impl_->controller_ && impl_->controller_->region_leader; }
LoadReport Node::Loads(Now now) const { return impl_->loads_.table().Sum(now.mono); }
const Document* Node::FindDocument(const std::string& key) const { return impl_->FindDocument(key); }
const Documents& Node::AllDocuments() const { return impl_->intent_.documents(); }
Endpoint Node::AddressOf(NodeId node) const { return impl_->AddressOf(node); }
Time Node::LeasedUntil() const { return impl_->lease_.until(); }
std::uint64_t Node::DatagramsRelayed() const { return impl_->router_.relayed(); }
const std::vector<MirrorOrder>& Node::MirrorOrders() const { return impl_->mirrors_.orders(); }
std::string Node::WhyMirrorBars(const std::string& volume) const {
  return VerdictOnVolume(impl_->mirrors_.Facts(), volume).why;
}
mirror::World Node::MirrorWorld() const {
  return impl_->mirrors_.World(impl_->See(), impl_->memory_, impl_->excluded_.removed());
}
Sight Node::See() const { return impl_->See(); }
std::shared_ptr<const RecordBody> Node::ReportOf(NodeId node) const { return impl_->board_.Report(node); }
bool Node::KnowsPlaces() const { return impl_->KnowsPlaces(); }
bool Node::InGreaterPart() const { return impl_->Presence().Majority(); }
std::vector<ReplicaStatus> Node::OwnReplicas() const { return impl_->supervisor_.statuses(); }

std::vector<std::string> Node::FencedServices() const {
  std::set<std::string> names;
  for (const ReplicaStatus& status : impl_->supervisor_.statuses()) {
    const ServiceSpec* spec = impl_->supervisor_.SpecOf(status.id);
    if (spec != nullptr && spec->singleton == Singleton::kFence) names.insert(spec->name);
  }
  return {names.begin(), names.end()};
}

Node::Impl::Impl(const Tunables& tunables, BootState boot, Now now, const DiskStart* disk)
    : tunables_(tunables),
      cluster_(boot.cluster),
      self_(boot.node),
      started_(now.mono),
      now_(now),
      prng_(boot.seed),
      meta_([&] {
        boot.meta.region = 0;  // found out here, whatever was said before
        boot.meta.relays = {};
        if (disk != nullptr)
          boot.meta.labels =
              WithStartRank(boot.meta.labels, DiskClaim(*disk, boot.meta.address, now.mono, {}).rank());
        return boot.meta;
      }()),
      membership_(tunables, {boot.node, boot.boot_id, boot.boot_counter, boot.meta}, prng_.Fork(), now.mono),
      router_(tunables, boot.node, membership_.members(), Prng(Mix64(boot.seed + 1))),
      lan_(Prng(Mix64(boot.seed + 2))),
      company_(boot.node, boot.peers),
      asks_lan_(boot.asks_lan),
      is_load_balanced_(boot.is_load_balanced),
      intent_(tunables, boot.node, std::move(boot.documents), now),
      sync_(intent_.documents(), wanted_, now.mono, !boot.peers.empty(), !boot.replicas.empty()),
      board_(tunables, boot.node, boot.boot_counter),
      regions_(boot.node, membership_.members(), board_),
      roles_(tunables, boot.node, now.mono),
      use_(now.mono, boot.replicas),
      supervisor_(tunables, boot.node, MarkDone(std::move(boot.replicas), intent_.documents()), prng_.Fork(),
                  now),
      orders_(boot.node),
      local_bundles_(tunables_, boot.node, boot.bundles),
      mirrors_(boot.node, meta_, intent_.documents(), wanted_, tunables_.mirror_patience),
      held_(supervisor_, wanted_, meta_.labels),
      own_report_(std::move(boot.containment)),
      loads_(boot.node),
      steady_(boot.node, boot.peers, now.mono),
      memory_(tunables_) {
  if (disk != nullptr) claim_.emplace(*disk, meta_.address, now.mono, tunables.start_patience);
  regions_.Note(std::nullopt, membership_.self());
  std::ranges::sort(boot.bundles);
  for (const Digest& digest : boot.bundles) Supervise(BundleReady{digest});
  const auto found = supervisor_.statuses();
  const auto runs = [](const ReplicaStatus& status) { return status.state == ReplicaState::kRunning; };
  if (!found.empty() && std::ranges::none_of(found, runs)) door_.BoxFell();
  if (sync_.lost())
    Emit({"intent.lost", meta_.name,
          "replicas run here, but this disk has lost the cluster's configuration: they keep running until it "
          "is synced from another node, or something is deployed"});
  if (boot.peers.empty()) {
    table_known_ = true;  // nobody to compare with
  } else {
    AsMember(Membership::Seeds{std::move(boot.peers)});
  }
}

std::vector<SecretDoc> Node::Impl::SecretsOf(const ServiceSpec& spec) const {
  std::vector<SecretDoc> secrets;
  for (const Mount& mount : spec.mounts) {
    if (SecretOf(mount).empty()) continue;
    const SecretDoc* secret = SecretWithMark(intent_.documents(), SecretOf(mount), mount.content);
    if (secret != nullptr) secrets.push_back(Unkept(*secret));
  }
  return secrets;
}

// Why a start is held back; empty: only until others have stored which volumes are here, their last writer has ended,
// or the lease is renewed.
std::string Node::Impl::WhyHeldBack(const ServiceSpec& spec) const {
  if (AwaitsDiskClaim(spec) && claim_->IsDoubted())
    return "its box cannot use the data on its disk: " + claim_->Trouble(meta_.name);
  std::string why = WhyNotStart(intent_.documents(), self_, spec, HasHeardOthers());
  if (why.empty()) why = VerdictOnService(mirrors_.Facts(), spec).why;
  if (!why.empty()) return why;
  if (!KnowsPlaces())
    return "its volume is new here, and may already exist on a box that has been unreachable since this box "
           "started";
  return notes_.error().empty() ? "" : "the location of its new volume cannot be stored: " + notes_.error();
}

// Nothing while an earlier version is a member: as the controller it would send the service to a box that refuses it.
std::vector<PathRecord> Node::Impl::PathsToRecord(const ServiceSpec& spec) const {
  std::vector<PathRecord> due = RecordsDue(wanted_.asked(), spec, self_, meta_.labels);
  if (!due.empty() && !MembersBelow(kFormatThird + 1, membership_.members()).empty()) due.clear();
  return due;
}

// Whether a volume without a document is on no box. One that has only met others since its start, and is alone again,
// knows less than they did. A write that has to wait for the others' clocks would replace what they write meanwhile.
bool Node::Impl::KnowsPlaces() const {
  return ((IsOnlyBox() || sync_.agreed()) && intent_.IsClockKnown()) || ActsAlone();
}

bool Node::Impl::IsOnlyBox() const {
  const auto is_no_other = [this](const auto& entry) {
    return entry.first == self_ || entry.second.state == MemberState::kLeft ||
           excluded_.removed().contains(entry.first);
  };
  return Presence().counted <= 1 && std::ranges::all_of(membership_.members(), is_no_other);
}

// Returns whether anything changed.
bool Node::Impl::HoldBackStarts() {
  const auto is_start = [](const Output& output) { return std::holds_alternative<StartReplica>(output); };
  if (held_.all().empty() && std::ranges::none_of(outputs_, is_start)) return false;
  const bool knows_places = KnowsPlaces();
  // Also true while the report of a present box is missing.
  const auto may_have_rival_elsewhere = [&](const ServiceSpec& spec) {
    const auto is_rival = [&](const ReplicaStatus& other) {
      if (other.state == ReplicaState::kDone || other.state == ReplicaState::kBackoff) return false;
      const auto theirs = wanted_.specs().find(other.spec);
      return theirs != wanted_.specs().end() &&
             ExcludeEachOtherAcrossBoxes(wanted_.services(), spec, theirs->second);
    };
    return std::ranges::any_of(regions_.map().Here(membership_.members()), [&](const auto& entry) {
      if (entry.first == self_ || !IsPresent(entry.second.state)) return false;
      const auto report = board_.Report(entry.first);
      return report == nullptr ? !ActsAlone()
                               : std::ranges::any_of(std::get<NodeReport>(*report).replicas, is_rival);
    });
  };
  const auto may_start = [&](const StartReplica& start) {
    if (!held_.WhyFenced(start).empty() || AwaitsDiskClaim(*start.spec)) return false;
    if (WrittenPlace(*start.spec) && held_.HasRival(start)) return false;
    if (VerdictOnService(mirrors_.Facts(), *start.spec).access != MirrorAccess::kOpen) return false;
    // While the lease had lapsed the volume may have come back elsewhere, and the shim would end the process too late.
    const auto has_copy = [&](const BackupPlan& plan) {
      return FindVolume(intent_.documents(), BackupNoteOf(plan.volume)) != nullptr;
    };
    if (StopsInCut(*start.spec) && std::ranges::any_of(start.spec->copies, has_copy)) {
      lease_.Until(now_.mono, Presence());
      if (!lease_.AllowsStart(now_.mono)) return false;
    }
    if (!WhyNotStart(intent_.documents(), self_, *start.spec, HasHeardOthers()).empty()) return false;
    // A migration that ended with this box may run on another one by now, or have succeeded there.
    const bool informed = knows_places && now_.mono >= started_ + tunables_.start_patience;
    if (start.restarts > 0 && MayHaveRunElsewhere(wanted_.services(), start.spec->name, informed))
      return false;
    if (start.restarts > 0 && WritesServerAlone(*start.spec) && !IsOnlyBox() &&
        (!informed || may_have_rival_elsewhere(*start.spec)))
      return false;
    // One that has run here before wrote to what is here. Else a note of this box may be one that nobody else ever got.
    const bool known = knows_places || start.restarts > 0 || BindingVolumes(*start.spec).empty();
    return known && AreVolumesHere(intent_, self_, *start.spec) &&
           ArePathsHere(intent_, PathsToRecord(*start.spec));
  };
  const auto is_answer_to_note = [this](const Output& output) {
    const auto* reply = std::get_if<Reply>(&output);
    return reply != nullptr && notes_.Answered(now_.mono, *reply);
  };
  std::vector<ReplicaId> given_up;
  bool changed = held_.Sift(outputs_, may_start, given_up);
  changed |= std::erase_if(outputs_, is_answer_to_note) > 0;
  for (const ReplicaId id : given_up) Supervise(ReplicaStartFailed{id, "its start was cancelled"});
  dirty_.statuses = dirty_.statuses || changed;
  return changed;
}

Outputs Node::Impl::Step(Now now, const Input& input) {
  HS_CHECK(now.mono >= now_.mono);
  if (std::holds_alternative<LeaseDue>(input)) {
    lease_.Until(now.mono, Presence());
    return {};
  }
  const bool was_idle = now.mono - std::exchange(now_, now).mono > PendingComparisons::kStallMin;
  if (was_idle && now.mono - PendingComparisons::kStallMin > membership_.NextDeadline()) NoteStall();
  std::visit([this](const auto& value) { Apply(value); }, input);
  do {
    Settle();
  } while (HoldBackStarts());
  for (Output& output : outputs_) {
    auto* start = std::get_if<StartReplica>(&output);
    if (start == nullptr) continue;
    start->secrets = SecretsOf(*start->spec);
    if (!HasIdentity(*start->spec)) continue;
    auto spec = std::make_shared<ServiceSpec>(*start->spec);
    spec->identity = Identities(intent_.documents(), wanted_.asked()).Of(*spec);
    start->spec = std::move(spec);
  }
  router_.Direct(now_.mono, outputs_);
  return std::exchange(outputs_, {});
}

Time Node::Impl::NextDeadline() const {
  return std::min({membership_.NextDeadline(),
                   intent_.NextDeadline(),
                   board_.NextDeadline(),
                   roles_.NextDeadline(),
                   supervisor_.NextDeadline(),
                   evidence_.NextDeadline(),
                   router_.NextDeadline(meta_.dials_out),
                   lan_.NextDeadline(),
                   controller_ ? controller_->NextDeadline() : kNever,
                   door_.NextDeadline(),
                   steady_.NextDeadline(),
                   early_writes_.empty() ? kNever : started_ + tunables_.start_patience,
                   local_bundles_.NextDeadline(),
                   departure_.NextDeadline(),
                   NameDeadline(),
                   notes_.NextDeadline(),
                   mirrors_.NextDeadline(),
                   claim_ ? claim_->NextDeadline() : kNever,
                   failures_.NextDeadline(),
                   hangs_.NextDeadline(),
                   outliers_.NextDeadline(),
                   probation_.NextDeadline(),
                   own_report_.NextDeadline(),
                   shutdown_.NextDeadline()});
}

Sight Node::Impl::See() const {
  return {.now = now_.mono,
          .wall_ms = intent_.MedianNow(now_.wall_ms),
          .started = started_,
          .tunables = tunables_,
          .self = self_,
          .members = membership_.members(),
          .drained = excluded_.drained(),
          .steady_view = steady_.view(),
          .table_known = table_known_,
          .region = roles_.region(),
          .map = regions_.map(),
          .region_leader = regions_.region_leader(),
          .summaries = regions_.Summaries(),
          .board = board_,
          .documents = intent_.documents(),
          .documents_digest = intent_.digest(),
          .agreement = steady_.agreement(),
          .intent_known = sync_.known(),
          .wanted = wanted_,
          .answers = &answers_};
}

}  // namespace hs
