#include "core/node/node.h"

#include <algorithm>
#include <utility>

#include "core/intent/bonds.h"
#include "core/intent/format_check.h"
#include "core/intent/path_notes.h"
#include "core/model/devices.h"
#include "core/model/mounts.h"
#include "core/model/places.h"
#include "core/node/node_impl.h"
#include "core/worker/one_writer.h"

namespace hs {
namespace {

constexpr Duration kIntentPatience = 30s;

}  // namespace

Node::Node(const Tunables& tunables, BootState boot, Now now, const DiskStart* disk)
    : impl_(std::make_unique<Impl>(tunables, std::move(boot), now, disk)) {}
Node::~Node() = default;
Outputs Node::Step(Now now, const Input& input) { return impl_->Step(now, input); }
Time Node::NextDeadline() const { return impl_->NextDeadline(); }
NodeView Node::View(Now now, DocumentsSeen* seen) const { return impl_->View(now, seen); }
const MemberTable& Node::Members() const { return impl_->Members(); }
const std::vector<DesiredService>& Node::Services() const { return impl_->Services(); }
std::uint64_t Node::MemberChanges() const { return impl_->MemberChanges(); }
const SteadyState& Node::Steady() const { return impl_->Steady(); }
WallMs Node::MedianWall(Now now) const { return impl_->MedianWall(now); }
std::uint64_t Node::IntentDigest() const { return impl_->IntentDigest(); }
Format Node::DocumentsFormat() const { return impl_->DocumentsFormat(); }
const std::vector<Allotment>& Node::Held() const { return impl_->Held(); }
const PlanSlice* Node::Slice() const { return impl_->Slice(); }
Following Node::following() const { return impl_->following(); }
LoadReport Node::Loads(Now now) const { return impl_->Loads(now); }
const std::vector<ServiceLevel>& Node::Levels() const { return impl_->Levels(); }
std::vector<MetricTarget> Node::MetricTargets() const { return impl_->MetricTargets(); }
const Document* Node::FindDocument(const std::string& key) const { return impl_->FindDocument(key); }
Endpoint Node::AddressOf(NodeId node) const { return impl_->AddressOf(node); }
Time Node::LeasedUntil(Now now) { return impl_->LeasedUntil(now); }
std::uint64_t Node::DatagramsRelayed() const { return impl_->DatagramsRelayed(); }
const std::vector<MirrorOrder>& Node::MirrorOrders() const { return impl_->MirrorOrders(); }
std::string Node::WhyMirrorBars(const std::string& volume) const { return impl_->WhyMirrorBars(volume); }
bool Node::InGreaterPart() const { return impl_->InGreaterPart(); }
std::vector<ReplicaStatus> Node::OwnReplicas() const { return impl_->OwnReplicas(); }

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
      routing_(tunables, boot.node, Prng(Mix64(boot.seed + 1))),
      carrier_(boot.node),
      dialing_(boot.node),
      way_out_(boot.node),
      lan_(Prng(Mix64(boot.seed + 2))),
      company_(boot.node, boot.peers),
      asks_lan_(boot.asks_lan),
      intent_(tunables, boot.node, std::move(boot.documents), now),
      board_(tunables, boot.node, boot.boot_counter),
      map_(boot.node),
      leadership_(tunables, boot.node, now.mono),
      supervisor_(tunables, boot.node, MarkDone(std::move(boot.replicas), intent_.documents()), prng_.Fork(),
                  now),
      orders_(boot.node),
      shelf_(tunables_, boot.node, boot.bundles),
      own_report_(std::move(boot.containment)),
      steady_view_(boot.node, boot.peers),
      memory_(tunables_) {
  steady_.since = now.mono;
  if (disk != nullptr) claim_.emplace(*disk, meta_.address, now.mono, tunables.start_patience);
  map_.Note(membership_.members(), std::nullopt, membership_.self());
  std::ranges::sort(boot.bundles);
  for (const Digest& digest : boot.bundles) Supervise(BundleReady{digest});
  const auto found = supervisor_.statuses();
  const auto runs = [](const ReplicaStatus& status) { return status.state == ReplicaState::kRunning; };
  box_fell_ = !found.empty() && std::ranges::none_of(found, runs);
  newcomer_ = intent_.documents().empty() && !boot.peers.empty();
  documents_lost_ = intent_.documents().empty() && !found.empty();
  if (documents_lost_)
    Emit({"intent.lost", meta_.name,
          "replicas run here, but no document is left on this disk: none of them is stopped before the "
          "documents were compared with another node's, or something is deployed"});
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
  if (AwaitsDiskClaim(spec) && claim_->IsDoubted()) return "its box waits: " + claim_->Trouble(meta_.name);
  std::string why = WhyNotStart(intent_.documents(), self_, spec, HasHeardOthers());
  if (why.empty()) why = VerdictOnService(OwnMirrors(), spec).why;
  if (!why.empty()) return why;
  if (!KnowsPlaces())
    return "its volume is new here, and may be on a box that this one has not heard since its start";
  return notes_.error().empty() ? ""
                                : "the place of its new volume cannot be written down: " + notes_.error();
}

// Nothing while an earlier version is a member: as the controller it would send the service to a box that refuses it.
std::vector<PathRecord> Node::Impl::PathsToRecord(const ServiceSpec& spec) const {
  std::vector<PathRecord> due = RecordsDue(wanted_.asked(), spec, self_, meta_.labels);
  if (!due.empty() && !MembersBelow(kFormatThird + 1, membership_.members()).empty()) due.clear();
  return due;
}

// One that has run here may have written to what is here.
const std::string* Node::Impl::DeviceMissedBy(const StartReplica& start) const {
  if (!devices_known_ || start.restarts > 0) return nullptr;
  return MissedDevice(wanted_.services(), start.spec->name, meta_.labels);
}

// A node that never found its documents equal to anybody's acts on what it has after a while.
bool Node::Impl::ActsAlone() const { return now_.mono - started_ > kIntentPatience && !LacksWhatWasAsked(); }

bool Node::Impl::LacksWhatWasAsked() const {
  if (documents_lost_ && wanted_.asked().empty()) return true;
  return newcomer_ && DocumentsUnder(intent_.documents(), "stack/").empty();
}

// Whether a volume without a document is on no box. One that has only met others since its start, and is alone again,
// knows less than they did. A write that has to wait for the others' clocks would replace what they write meanwhile.
bool Node::Impl::KnowsPlaces() const {
  return ((IsOnlyBox() || agreed_) && intent_.IsClockKnown()) || ActsAlone();
}

bool Node::Impl::IsOnlyBox() const {
  const auto is_no_other = [this](const auto& entry) {
    return entry.first == self_ || entry.second.state == MemberState::kLeft || removed_.contains(entry.first);
  };
  return steady_view_.StandingOf(membership_.members()).counted <= 1 &&
         std::ranges::all_of(membership_.members(), is_no_other);
}

// To the supervisor a replica whose start is held back is one that is being prepared. Returns whether anything changed.
bool Node::Impl::HoldBackStarts() {
  const auto is_start = [](const Output& output) { return std::holds_alternative<StartReplica>(output); };
  if (held_back_.empty() && std::ranges::none_of(outputs_, is_start)) return false;
  const bool knows_places = KnowsPlaces();
  const auto has_rival = [&](const StartReplica& start) {
    return std::ranges::any_of(supervisor_.statuses(), [&](const ReplicaStatus& other) {
      const bool may_be_asked =
          other.state == ReplicaState::kPreparing || other.state == ReplicaState::kStopping;
      const bool runs = other.pid != 0 || (may_be_asked && !held_back_.contains(other.id));
      if (other.id == start.id || !runs) return false;
      const ServiceSpec& theirs = *supervisor_.SpecOf(other.id);
      return ExcludeEachOther(wanted_.services(), *start.spec, theirs) ||
             (start.restarts == 0 && MayWriteUnderAnotherName(wanted_.services(), *start.spec, theirs));
    });
  };
  // Also true while the report of a present box is missing.
  const auto may_have_rival_elsewhere = [&](const ServiceSpec& spec) {
    const auto is_rival = [&](const ReplicaStatus& other) {
      if (other.state == ReplicaState::kDone || other.state == ReplicaState::kBackoff) return false;
      const auto theirs = wanted_.specs().find(other.spec);
      return theirs != wanted_.specs().end() &&
             ExcludeEachOtherAcrossBoxes(wanted_.services(), spec, theirs->second);
    };
    return std::ranges::any_of(map_.Here(membership_.members()), [&](const auto& entry) {
      if (entry.first == self_ || !IsPresent(entry.second.state)) return false;
      const auto report = board_.Report(entry.first);
      return report == nullptr ? !ActsAlone()
                               : std::ranges::any_of(std::get<NodeReport>(*report).replicas, is_rival);
    });
  };
  const auto may_start = [&](const StartReplica& start) {
    if (!WhyFenced(start).empty() || AwaitsDiskClaim(*start.spec)) return false;
    if (WrittenPlace(*start.spec) && has_rival(start)) return false;
    if (VerdictOnService(OwnMirrors(), *start.spec).access != MirrorAccess::kOpen) return false;
    // While the lease had lapsed the volume may have come back elsewhere, and the shim would end the process too late.
    const auto has_copy = [&](const CopyPlan& plan) {
      return FindVolume(intent_.documents(), CopyNoteOf(plan.volume)) != nullptr;
    };
    if (StopsInCut(*start.spec) && std::ranges::any_of(start.spec->copies, has_copy)) {
      LeasedUntil(now_);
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
  std::vector<ReplicaId> given_up;
  bool changed = false;
  for (const ReplicaStatus& status : supervisor_.statuses()) {
    const auto held = held_back_.find(status.id);
    if (held == held_back_.end()) continue;
    if (status.state == ReplicaState::kStopping) {
      given_up.push_back(status.id);
    } else if (may_start(held->second)) {
      outputs_.emplace_back(std::move(held->second));
    } else {
      continue;
    }
    held_back_.erase(held);
    changed = true;
  }
  std::erase_if(outputs_, [&](Output& output) {
    if (const auto* reply = std::get_if<Reply>(&output); reply != nullptr)
      return notes_.Answered(now_.mono, *reply) && (changed = true);
    auto* start = std::get_if<StartReplica>(&output);
    if (start == nullptr || may_start(*start)) return false;
    held_back_.insert_or_assign(start->id, std::move(*start));
    return changed = true;
  });
  for (const ReplicaId id : given_up) Supervise(ReplicaStartFailed{id, "it was not started any more"});
  dirty_.statuses = dirty_.statuses || changed;
  return changed;
}

Outputs Node::Impl::Step(Now now, const Input& input) {
  HS_CHECK(now.mono >= now_.mono);
  now_ = now;
  std::visit([this](const auto& value) { Apply(value); }, input);
  do {
    Settle();
  } while (HoldBackStarts());
  for (Output& output : outputs_) {
    if (auto* start = std::get_if<StartReplica>(&output)) start->secrets = SecretsOf(*start->spec);
  }
  if (routing_.AnyDetour() || routing_.AnyDialsOut()) {
    for (Output& output : outputs_) {
      if (auto* datagram = std::get_if<SendDatagram>(&output))
        way_out_.Direct(now_.mono, membership_.members(), routing_, *datagram);
    }
  }
  return std::exchange(outputs_, {});
}

Time Node::Impl::NextDeadline() const {
  return std::min({membership_.NextDeadline(),
                   intent_.NextDeadline(),
                   board_.NextDeadline(),
                   leadership_.NextDeadline(),
                   supervisor_.NextDeadline(),
                   evidence_.NextDeadline(),
                   routing_.NextDeadline(),
                   lan_.NextDeadline(),
                   controller_ ? controller_->NextDeadline() : kNever,
                   ways_.NextDeadline(routing_),
                   door_.NextDeadline(),
                   lead_at_,
                   steady_pace_.NextDeadline(),
                   meta_.dials_out ? dialing_.NextDeadline() : kNever,
                   early_writes_.empty() ? kNever : started_ + tunables_.start_patience,
                   shelf_.NextDeadline(),
                   departure_.NextDeadline(),
                   std::min(NameDeadline(), notes_.NextDeadline()),
                   mirrors_at_,
                   claim_ ? claim_->NextDeadline() : kNever,
                   own_report_.NextDeadline(),
                   shutdown_.NextDeadline()});
}

Sight Node::Impl::See() const {
  const MemberTable& members = membership_.members();
  return {.now = now_.mono,
          .wall_ms = intent_.MedianNow(now_.wall_ms),
          .started = started_,
          .tunables = tunables_,
          .self = self_,
          .members = members,
          .drained = drained_,
          .steady_view = steady_view_,
          .table_known = table_known_,
          .region = region_,
          .map = map_,
          .steward = steward_,
          .summaries = words_.Read(board_.regions_version(), board_.records(), members),
          .board = board_,
          .documents = intent_.documents(),
          .documents_digest = intent_.digest(),
          .agreement = agreement_,
          .intent_known = intent_known_,
          .wanted = wanted_};
}

}  // namespace hs
