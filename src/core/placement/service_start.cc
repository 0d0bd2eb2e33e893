// Chooses the box of each new replica, or reports why there is none.
#include <algorithm>

#include "base/size_text.h"
#include "core/model/mounts.h"
#include "core/model/shutdown_label.h"
#include "core/model/sleep.h"
#include "core/placement/service_plan.h"

namespace hs {
namespace {

// A quarantine keeps work off a box that has flapped. It must not delay a failover: no other box can run the service.
BoxIndex QuarantinedWriter(Time now, const Fleet& fleet, const AffinityGroup& group,
                           const ServiceSpec& spec) {
  const BoxIndex box = group.standby ? fleet.Find(group.box) : kNoBox;
  if (box == kNoBox || fleet.Drained(box) || !fleet.Fits(box, spec)) return kNoBox;
  const Member& member = fleet.MemberOf(box);
  return member.state == MemberState::kAlive && member.quarantined_until > now ? box : kNoBox;
}

// kNoBox: that box cannot take it.
BoxIndex PlaceOn(NodeId id, const Fleet& fleet, ServiceSpec spec, const Spread& spread) {
  spec.constraints.push_back({"node.id", id.Hex(), true});
  return fleet.AnyOpen(spec) ? fleet.Place(spec, spread, Urgency::kOptional) : kNoBox;
}

// Sleep must not cost a service the box of its data, where a running replica would have stayed. So it wakes there through a drain
// or a quarantine, and in room that movable replicas have taken meanwhile. That may overbook the box, which in turn must not lock
// out its other services with data. `outlines`: of all services, by name.
bool RegainsBoxOfData(const Fleet& fleet, BoxIndex box, const DesiredService& service,
                      const ServiceSpec& place, const auto& outlines) {
  if (box == kNoBox || !fleet.Fits(box, place)) return false;
  const Member& member = fleet.MemberOf(box);
  if (member.state != MemberState::kAlive || IsShuttingDown(*member.meta)) return false;
  bool is_for_sleep = SleepsWhenIdle(service);
  std::uint64_t cpu = place.reserve.cpu_millicores, memory = place.reserve.memory_bytes;
  for (const auto& [name, outline] : outlines) {
    const auto count = static_cast<std::uint64_t>(std::ranges::count(outline.boxes, box));
    const DesiredService& other = *outline.wanted;
    if (count == 0 || other.done || (MayMove(other.spec) && !other.spec.global && !other.group.box)) continue;
    cpu += count * other.spec.reserve.cpu_millicores;
    memory += count * other.spec.reserve.memory_bytes;
    is_for_sleep = is_for_sleep || (SleepsWhenIdle(other) && fleet.Open(box));
  }
  const Capacity& capacity = member.meta->capacity;
  return is_for_sleep && (capacity.cpu_millicores == 0 || cpu <= capacity.cpu_millicores) &&
         (capacity.memory_bytes == 0 || memory <= capacity.memory_bytes);
}

}  // namespace

// The box with the service's data, if the replica may start there although Place refuses. Otherwise kNoBox.
BoxIndex ServicePlan::ClosedBoxOfData(const ServiceSpec& place, bool is_first) const {
  const BoxIndex writer = QuarantinedWriter(input_.now, fleet_, service_->group, place);
  if (writer != kNoBox || !is_first) return writer;
  const BoxIndex home = fleet_.Find(followed_ != nullptr ? followed_->box : service_->group.box);
  // A box that has flapped serves better than none.
  return RegainsBoxOfData(fleet_, home, *service_, place, outlines_)
             ? home
             : fleet_.PlaceDespiteQuarantine(home, place, spread_);
}

void ServicePlan::ReportShortage(const ServiceSpec& place, std::uint32_t count, Urgency urgency) {
  const Counts counts = Count();
  if (counts.old > 0 && counts.stay + counts.leaving + started_ > service_->replicas) {
    draft_.pending.emplace_back(place.name + ": the redeploy continues when there is capacity");
    return;
  }
  // A replica on a box whose agent is down may still serve, so it is not missing yet.
  const std::uint32_t unattended = std::min(count, found_->unattended);
  found_->unattended -= unattended;
  if (unattended == count) return;
  Fleet::NoPlace none = fleet_.WhyNot(place, urgency);
  if (none.memory_missing_bytes > 0 && counts.old > 0 && place.update.order == UpdateOrder::kStartFirst)
    none.why += "; the old version keeps running, because update_config.order is start-first";
  draft_.shortages.push_back(
      {place.name, count - unattended, WhyNoPlace(none), none.of, {}, none.memory_missing_bytes});
}

void ServicePlan::Start(const ServiceSpec& spec, SpecHash hash, std::uint32_t count, const char* what) {
  // The wanted number is that of the wanted version. An older one that stands in may allow a single replica.
  if (hash != service_->hash && !spec.global && (WritesAlone(spec) || spec.singleton != Singleton::kNone))
    count = std::ranges::count(found_->pieces, hash, &Piece::spec) > 0 ? 0 : std::min(count, 1u);
  if (count == 0) return;
  if (!hold_starts_.empty()) {
    Await(Plural(count, "replica") + " to start, waiting: " + hold_starts_);
    return;
  }
  if (const NodeId box = BoundTo(); box && !HasReported(box)) {
    Await("waits until the box with its volume reports which replicas run there");
    return;
  }
  ServiceSpec place = WhereItMayRun(spec, hash);
  const bool has_fellows = SpreadFellows();
  const char* const peers = has_fellows ? " and its peer services" : "";
  const Gathering gathering = GatheringOf(has_fellows ? nullptr : PullInForce(*service_));
  const Footprint work = fleet_.FootprintOf(spec.name);
  const std::uint32_t staying = Count().stay;
  for (; count > 0; --count) {
    const bool is_first = staying + started_ == 0;
    const Urgency urgency = AwaitsFirstMeasure() ? Urgency::kOptional : UrgencyOfNext(staying + started_);
    const BoxIndex former = BoxWithItsFiles(place);
    const BoxIndex near = former != kNoBox ? kNoBox : gathering.PlaceNear(place, spread_);
    BoxIndex box = former != kNoBox ? former : near;
    const bool wakes = box == kNoBox && service_->tried_on && is_first;
    if (wakes) box = PlaceOn(service_->tried_on, fleet_, place, spread_);
    const bool unpacked = wakes && box != kNoBox;
    if (box == kNoBox) box = fleet_.Place(place, spread_, urgency);
    if (box == kNoBox && work.IsMeasured()) box = BoxBesideOld(place);
    if (box == kNoBox && AwaitsMemory(place, urgency)) return;
    // Only a start shows whether a new version, or a fresh process, is smaller than what was measured.
    const BoxIndex roomiest = box == kNoBox && is_first && found_->unattended == 0
                                  ? fleet_.Place(place, spread_, std::nullopt)
                                  : kNoBox;
    if (roomiest != kNoBox && AwaitsMeasureOf(roomiest)) return;
    const bool is_attempt = roomiest != kNoBox && (!work.is_confirmed || IsRetryDue());
    if (is_attempt) box = roomiest;
    if (box == kNoBox && fleet_.Candidates(place).empty()) box = ClosedBoxOfData(place, is_first);
    if (box == kNoBox) return ReportShortage(place, count, urgency);
    if (AwaitsMeasureOf(box)) return;
    Assignment assignment{
        .replica = {}, .service = spec.name, .spec = hash, .stop_survivor = {}, .cause = {}};
    const auto crowding = fleet_.Crowding(spread_, box);
    assignment.cause = std::string(what) + "fewest replicas of " + spec.name + peers + " in that zone (" +
                       std::to_string(crowding[0]) + ") and on that box (" + std::to_string(crowding[3]) +
                       "); the box runs " + Plural(crowding[5], "replica") + " in all";
    if (const Headroom& room = fleet_.RoomOf(box); room.is_measured())
      assignment.cause += ", and has " + SizeText(room.FreeBytes(Urgency::kOptional)) + " of memory to spare";
    if (input_.foreseen)
      assignment.cause = "fewest replicas of " + spec.name + " in that zone and on that box";
    if (unpacked)
      assignment.cause =
          std::string(what) + "the service last ran on that box, so its files are already unpacked there";
    if (near != kNoBox) assignment.cause = what + gathering.Words();
    if (former != kNoBox || path_box_)
      assignment.cause = std::string(what) + "the files of its host path are there";
    if (is_attempt)
      assignment.cause =
          "its usual size fits on no box, so this start tests whether it still needs that much";
    Put(box, spec, std::move(assignment));
    // The first replica of an affinity group chooses the box for the others.
    if (!service_->group.name.empty()) place = WhereItMayRun(spec, hash);
  }
}

// A new replica with an id of its own on the box.
void ServicePlan::Put(BoxIndex box, const ServiceSpec& spec, Assignment assignment) {
  while (!assignment.replica) assignment.replica = ReplicaId{prng_.Next()};
  if (!service_->group.name.empty()) group_boxes_.try_emplace(service_->group.name, fleet_.MemberOf(box).id);
  fleet_.Add(spread_, box);
  outlines_.at(spec.name).boxes.push_back(box);
  fleet_.Occupy(box, spec);
  if (spec.cron) fleet_.MarkGoing(box, spec.reserve, fleet_.ChargeOf(box, spec.name));
  draft_.decisions.push_back({assignment.replaces ? "plan.move" : "plan.start",
                              ReplicaName(spec.name, assignment.replica),
                              "on " + BoxName(fleet_.MemberOf(box)) + ": " + assignment.cause});
  draft_.nodes[fleet_.MemberOf(box).id].push_back(std::move(assignment));
  ++started_;
}

}  // namespace hs
