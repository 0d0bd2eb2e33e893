// Services that must be on one box, that take over from one another, or that are members of one cluster.
#include <algorithm>

#include "core/model/architecture.h"
#include "core/model/devices.h"
#include "core/model/members.h"
#include "core/model/mirror_label.h"
#include "core/model/numbered.h"
#include "core/model/pool_label.h"
#include "core/placement/service_plan.h"

namespace hs {

void ServicePlan::Survey(const DesiredService& service, const ServicePieces& found) {
  Outline& outline = outlines_[service.spec.name];
  outline.done = service.done;
  SurveyVersions(service, found);
  const auto old = [&](const Piece& piece) { return piece.spec != service.hash; };
  const auto serves = [&](const Piece& piece) { return !piece.leaving && !old(piece) && piece.Healthy(); };
  outline.renewed = std::ranges::none_of(found.pieces, old) &&
                    (service.replicas == 0 || std::ranges::any_of(found.pieces, serves));
  for (const std::string& name : service.succeeds) heirs_[name] = service.spec.name;
  if (MayBeMember(service.spec, service.replicas) || (IsNumberOfSet(service.spec) && service.replicas > 0))
    outline.member = &service;
  // One that does not get healthy holds the others up for a while.
  const UpdatePolicy& update = service.spec.update;
  const Duration trial = outline.member == nullptr ? Duration{} : std::max(update.monitor, update.delay);
  const auto is_awaited = [&](const Piece& piece) {
    if (piece.spec != service.hash || piece.status == nullptr) return piece.spec == service.hash;
    if (piece.Healthy()) return !IsWellFor(piece, trial);
    return piece.Ailing() && !(HasFailed(input_, piece) && input_.now - input_.health.AilingSince(piece.id) >=
                                                               input_.tunables.rollout_deadline);
  };
  bool settling = false;
  for (const Piece& piece : found.pieces) {
    outline.changes = outline.changes || piece.leaving || is_awaited(piece);
    if (!service.group.name.empty() && !IsIllEquipped(piece, service.spec))
      group_boxes_.try_emplace(service.group.name, fleet_.MemberOf(piece.box).id);
    if (piece.leaving) continue;
    outline.boxes.push_back(piece.box);
    outline.healthy = outline.healthy || piece.Healthy();
    if (piece.Healthy() && !outline.survivor) outline.survivor = piece.id;
    settling = settling || (!piece.Healthy() && (piece.status == nullptr || !HasFailed(input_, piece)));
  }
  const auto elsewhere = input_.survivors_elsewhere.find(service.spec.name);
  const bool not_here =
      service.replicas == 0 && (elsewhere == input_.survivors_elsewhere.end() || elsewhere->second);
  outline.serves = (outline.healthy && !settling) || not_here;
  if (found.pieces.empty() && service.replicas > 0 && !service.spec.global) outline.absent = &service;
  KeepClaimedMemory(service, found);
}

// Of the service that takes over the entrance of one that is not wanted any more; null: there is none.
const ServicePlan::Outline* ServicePlan::Heir(const std::string& service) const {
  const auto heir = heirs_.find(service);
  return heir == heirs_.end() ? nullptr : &outlines_.at(heir->second);
}

// Of a service that serves until its heir does: those that must go first, since the heir has no room beside them. None
// where that gives it no room either.
std::set<ReplicaId> ServicePlan::InTheWayOf(const Outline& heir, const std::vector<Piece>& pieces) {
  if (heir.absent == nullptr || !hold_starts_.empty()) return {};
  service_ = heir.absent;
  const ServiceSpec place = InItsPlace(service_->spec);
  Fleet after = fleet_;
  const auto has_room = [&] { return after.Place(place, after.NewSpread()) != kNoBox; };
  const auto release = [&](const Piece& piece) {
    const auto spec = input_.specs.find(piece.spec);
    const bool holds = !piece.Ended() && spec != input_.specs.end();
    after.Release(piece.box, holds ? spec->second.reserve : Resources{}, piece.charge);
  };
  for (const Piece& piece : pieces) {
    if (piece.leaving) release(piece);
  }
  std::set<ReplicaId> going;
  for (const Piece& piece : pieces) {
    if (has_room()) return going;
    if (piece.leaving) continue;
    release(piece);
    going.insert(piece.id);
  }
  return has_room() ? going : std::set<ReplicaId>{};
}

NodeId ServicePlan::BoundTo() const {
  const AffinityGroup& group = service_->group;
  if (group.name.empty() || group.box) return group.box;
  const auto box = group_boxes_.find(group.name);
  return box == group_boxes_.end() ? NodeId{} : box->second;
}

// False for a box that has just come back: it may still run what was given up, and two would write one volume.
bool ServicePlan::HasReported(NodeId box) const {
  const auto member = input_.members.find(box);
  if (member == input_.members.end() || !IsPresent(member->second.state)) return true;
  const auto seen = input_.reports.find(box);
  return seen != input_.reports.end() && seen->second.boot >= member->second.incarnation.boot;
}

// Its volume is on another box: this one has an empty copy at best.
bool ServicePlan::Astray(const Piece& piece) const {
  const NodeId box = BoundTo();
  return box && fleet_.MemberOf(piece.box).id != box;
}

ServiceSpec ServicePlan::InItsPlace(const ServiceSpec& spec) const {
  ServiceSpec bound = spec;
  if (const NodeId box = BoundTo() ? BoundTo() : path_box_)
    bound.constraints.push_back({"node.id", box.Hex(), true});
  // The first service of a group chooses the box for the volumes of the others.
  for (BoxIndex box = 0; service_->group.name.starts_with('/') && box < fleet_.size(); ++box) {
    const Member& member = fleet_.MemberOf(box);
    if (KeepsNoData(*member.meta)) bound.constraints.push_back({"node.id", member.id.Hex(), false});
  }
  if (!service_->group.survives || BoundTo()) return bound;
  // A new volume with x-survive is made on a box that can mirror it, where there is one.
  ServiceSpec able = bound;
  able.constraints.push_back({std::string("node.labels.") + kMirrorLabel, kMirrorLabelValue, true});
  return fleet_.AnyOpen(able) ? able : bound;
}

// It runs here, only a box of another region can take it, and it must stop before it starts there. This region's share
// goes over once it is reported as missing. Other services get their successor first (core/regions/division.h).
bool ServicePlan::MustLeaveRegion() const {
  const ServiceSpec& spec = service_->spec;
  if (input_.all_members == nullptr || found_->pieces.empty()) return false;
  if (!service_->group.box && (spec.replicas > 1 || !MustStopFirst())) return false;
  const ServiceSpec place = InItsPlace(spec);
  return !fleet_.AnyOpen(place) && Fleet(input_.now, *input_.all_members, input_.drained).AnyOpen(place);
}

std::string ServicePlan::WhyNoPlace(Fleet::NoPlace& none) const {
  const NodeId home = followed_ != nullptr ? followed_->box : service_->group.box;
  if (!home) return std::move(none.why);
  const std::string& data = followed_ != nullptr ? followed_->path : service_->group.volume;
  const BoxIndex box = fleet_.Find(home);
  const std::string head = (IsPathName(data) ? "its path " : "its volume ") + data + " is on ";
  none.of = ShortOf::kVolume;
  const Member* known = (input_.all_members != nullptr ? *input_.all_members : input_.members).Find(home);
  if (known == nullptr) return head + "a box that has not been seen since this one started, or was removed";
  const Member& member = *known;
  if (member.state != MemberState::kAlive)
    return head + BoxName(member) + ", which is " + ToString(member.state);
  if (box == kNoBox) return head + BoxName(member) + ", which is in another region";
  if (LacksVariant(service_->spec, member.meta->labels)) {
    none.of = ShortOf::kFitting;
    return head + BoxName(member) + ", which cannot run an image for " +
           VariantsInWords(*service_->spec.container);
  }
  const std::string* device = fleet_.Lacks(box, service_->spec);
  if (device != nullptr && !fleet_.Fits(box, service_->spec)) {
    none.of = ShortOf::kFitting;
    return head + BoxName(member) + ", which lacks " + DeviceInWords(*device);
  }
  none.of = IsPathName(data) && !fleet_.Fits(box, service_->spec) ? ShortOf::kVolume : ShortOf::kRoom;
  return head + BoxName(member) + ": " + none.why;
}

// Both are members of one database's cluster. Services that share a volume are none.
bool ServicePlan::IsFellow(const Outline& other) const {
  const DesiredService* const own = outlines_.at(service_->spec.name).member;
  if (own == nullptr || other.member == nullptr || other.member == own) return false;
  if (IsNumberOfSet(own->spec) && own->spec.set.name == other.member->spec.set.name) return true;
  return other.member->stack == own->stack &&
         (own->group.name.empty() || other.member->group.name != own->group.name) &&
         ImageOf(*other.member->spec.container) == ImageOf(*own->spec.container);
}

// Another member whose new version does not serve yet; empty: there is none. All of them at once would leave no majority,
// and nobody who has the newest data. One that is not healthy itself waits for nobody.
std::string ServicePlan::AwaitedMember() const {
  if (!outlines_.at(service_->spec.name).healthy) return {};
  for (const auto& [name, other] : outlines_)
    if (other.changes && IsFellow(other)) return name;
  for (const Outline* other : OtherNumbers(*service_))  // its answers have not cleared the new version
    if (other->new_healthy && input_.gates.contains(other->wanted->hash)) return other->wanted->spec.name;
  return AwaitedNumber();
}

// Members count as replicas of one service, so that no box takes a majority with it. Whether there are others.
bool ServicePlan::SpreadFellows() {
  bool any = false;
  for (const auto& [name, other] : outlines_) {
    if (other.boxes.empty() || !IsFellow(other)) continue;
    // Sentinels of the same image must not push two numbers of a Redis onto one box.
    if (IsNumberOfSet(service_->spec) && other.wanted->spec.set.name != service_->spec.set.name) continue;
    any = true;
    for (const BoxIndex box : other.boxes) fleet_.Add(spread_, box);
  }
  return any;
}

}  // namespace hs
