// Services whose replicas are replaced where they are: the old one stops before the new one starts.
//
// So it is for a service of which two must not run: both would write its volume. And for one that runs on each box.
#include <algorithm>

#include "core/model/in_place.h"
#include "core/model/mounts.h"
#include "core/model/pool_label.h"
#include "core/model/sleep.h"
#include "core/model/way_back.h"
#include "core/placement/service_plan.h"

namespace hs {

// Two replicas in the network of one other service would need the same ports. And the port of a service that lends its network
// may be served by a user of it, which joins the new replica only when the old one is gone.
bool ServicePlan::MustStopFirst() const {
  const ServiceSpec& spec = service_->spec;
  const bool lends_port = spec.container && spec.container->port != 0 && network_owners_.contains(spec.name);
  const bool shares_ports =
      (lends_port || !NetworkOwnerOf(spec).empty()) && spec.update.order == UpdateOrder::kAutomatic;
  return StopsFirst(spec, service_->replicas) || RunsToItsEnd() || shares_ports;
}

// A run by a schedule is not cut short for a new version: that one runs from the next time on.
bool ServicePlan::RunGoesOn() const {
  if (!service_->spec.cron) return false;
  return std::ranges::any_of(found_->pieces, [this](const Piece& piece) {
    return piece.spec != service_->hash && !piece.leaving && piece.status != nullptr && !piece.Ended() &&
           IsAskedFor(piece.spec);
  });
}

// Nobody has to take over from it first.
void ServicePlan::LeaveForNew(Piece& piece) {
  std::string cause = "replaced by the new version, which starts when the old one has stopped";
  if (Astray(piece)) {
    cause = IsPathName(service_->group.volume) ? "its host path is on another box"
                                               : "its volume is on another box";
  } else if (fleet_.Drained(piece.box)) {
    cause = BoxName(fleet_.MemberOf(piece.box)) + " is drained or excluded from placement";
  } else if (IsAtFault(piece)) {
    cause = "it does not start on " + BoxName(fleet_.MemberOf(piece.box));
  } else if (Stranded(piece)) {
    cause = WhyStranded(piece);
  } else if (draft_.memory.stopped_first.contains(service_->hash)) {
    cause += ", because no box has the memory for both";
  }
  Leave(piece, std::move(cause));
  const auto serves = [](const Piece& other) { return !other.leaving && other.Healthy(); };
  const bool interrupts = piece.spec != service_->hash && piece.Healthy() && !RunsToItsEnd() &&
                          std::ranges::none_of(found_->pieces, serves);
  draft_.decisions.push_back({"plan.stop", ReplicaName(service_->spec.name, piece.id), piece.cause,
                              interrupts ? Reason{ReasonCode::kStoppedFor, "deploy"} : Reason{}});
}

void ServicePlan::FallBackIfDataUnchanged() {
  if (found_->pieces.size() != 1 || !input_.intent_known) return;
  const Piece& piece = found_->pieces.front();
  if (piece.leaving || piece.spec != service_->hash || piece.status == nullptr ||
      !piece.status->data_unchanged)
    return;
  // The report of a silent box may be older than the replica's next start.
  const Member& box = fleet_.MemberOf(piece.box);
  if (box.state != MemberState::kAlive || !input_.specs.contains(piece.status->replaced) ||
      !GoesBackIfDataUnchanged(*service_, input_.services))
    return;
  const std::string replica = ReplicaName(service_->spec.name, piece.id);
  draft_.fallbacks.push_back(
      {service_->spec.name, service_->number, service_->hash, piece.status->replaced,
       "new replica " + replica + " on " + BoxName(box) + " does not start (" + piece.status->last_error +
           "), and has left its data unchanged; homeostat deploy --force prevents this rollback",
       replica});
}

void ServicePlan::DecideInPlace() {
  FallBackIfDataUnchanged();
  // A connection may have come in the instant in which it fell asleep.
  if (SleepsWhenIdle(*service_) && service_->replicas > 0 && found_->pieces.size() == 1 &&
      Good(found_->pieces.front()) && !MustLeaveRegion())
    TakeBackStops();
  const std::uint32_t target = service_->replicas;
  Counts counts = Count();
  if (counts.old > 0 || IsOnTrial()) FindFailedRollout();
  if (input_.intent_known) {
    // As in Start, a quarantine does not keep the only replica from its data. It gets the room that it leaves.
    const auto restarts_in_quarantine = [this] {
      ServiceSpec place = InItsPlace(service_->spec);
      place.reserve = {};
      const BoxIndex home = fleet_.Find(followed_ != nullptr ? followed_->box : service_->group.box);
      return fleet_.PlaceDespiteQuarantine(home, place, spread_) != kNoBox;
    };
    // Where nothing could take its place it stays: the box that has its volume is drained.
    const bool replaceable = target == 0 || fleet_.AnyOpen(InItsPlace(service_->spec)) || MustLeaveRegion() ||
                             (counts.stay <= 1 && restarts_in_quarantine());
    if (!replaceable && counts.old > 0 && failed_ == nullptr) {
      Fleet::NoPlace none = fleet_.WhyNot(InItsPlace(service_->spec));
      draft_.shortages.push_back(
          {service_->spec.name, counts.old,
           "the new version cannot be placed: " + WhyNoPlace(none) + "; the old version stays",
           ShortOf::kVersion});
    }
    // A pool drains its boxes only to save money. That is no reason to do a scheduled run or a migration twice.
    const auto ends_first = [&](const Piece& piece) {
      return IsPoolBox(*fleet_.MemberOf(piece.box).meta) &&
             (service_->spec.cron || awaited_ends_.contains(service_->spec.name)) &&
             piece.spec == service_->hash && !Astray(piece) && !Stranded(piece) && !IsAtFault(piece) &&
             piece.status != nullptr &&
             (piece.status->state == ReplicaState::kStarting ||
              piece.status->state == ReplicaState::kRunning);
    };
    for (Piece& piece : found_->pieces) {
      if (piece.leaving || Good(piece) || !replaceable || ends_first(piece)) continue;
      if ((failed_ != nullptr || held_) && counts.stay <= target && WellPlaced(piece)) continue;
      const bool paced = !RunsToItsEnd() && counts.stay <= target;
      if (paced && counts.leaving + counts.good_settling >= AtOnce()) continue;
      if (paced && WellPlaced(piece) && piece.Healthy() && GateKeepsOld()) continue;
      if (paced && !WellPlaced(piece) && WaitsForItsTurn(piece)) continue;
      LeaveForNew(piece);
      counts = Count();
    }
    for (const bool healthy_too : {false, true}) {
      for (Piece& piece : found_->pieces) {
        if (piece.leaving || counts.stay <= target || (piece.Healthy() && !healthy_too)) continue;
        Leave(piece, std::to_string(counts.stay) + " there, " + std::to_string(target) + " wanted");
        draft_.decisions.push_back({"plan.stop", ReplicaName(service_->spec.name, piece.id), piece.cause});
        counts = Count();
      }
    }
  }
  const std::uint32_t there = counts.stay + counts.leaving;
  // Replicas that run to their end would overlap with those of the version before.
  const bool overlaps = RunsToItsEnd() && std::ranges::any_of(found_->pieces, [this](const Piece& piece) {
                          return piece.spec != service_->hash && !piece.Ended();
                        });
  // A volume keeps a service on one box, so no other part of a cut can run it.
  const bool may_run_elsewhere = service_->spec.cron || !BoundTo();
  if (target > there && !service_->failed_run.empty()) {
    draft_.shortages.push_back(
        {service_->spec.name, target - there,
         "it failed (" + service_->failed_run + "), and runs again " +
             (service_->spec.cron ? "at its next scheduled time" : "after the next deploy or restart"),
         ShortOf::kVersion});
  } else if (target > there && !overlaps && !(may_run_elsewhere && AwaitsTheOtherPart())) {
    if (wait_.words.empty()) {
      Start(service_->spec, service_->hash, target - there, "");
    } else if (const ServiceSpec* old = StandIn()) {
      Start(*old, HashOf(*old), target - there, "replaces a lost replica of the running version: ");
    }
  }
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving && !piece.displaced && counts.stay + started_ < target)
      draft_.memory.claims[service_->spec.name] = fleet_.MemberOf(piece.box).id;
  }
  if (counts.leaving + started_ > 0) outlines_.at(service_->spec.name).changes = true;
}

void ServicePlan::DecideOnEach() {
  const ServiceSpec& spec = service_->spec;
  std::vector<std::uint32_t> there(fleet_.size());
  std::uint32_t changing = 0;
  for (const Piece& piece : found_->pieces) {
    ++there[piece.box];
    changing += piece.leaving || (!IsSettled(piece) && !Failed(piece));
  }
  const auto lacks = [&](BoxIndex box) {
    return there[box] == 0 && fleet_.Open(box) && fleet_.Fits(box, spec) && !fleet_.LeavesOut(box, spec);
  };
  const Footprint work = fleet_.FootprintOf(spec.name);
  const auto is_full = [&](BoxIndex box) {
    return work.is_confirmed && fleet_.RoomOf(box).MissingBytes(work, Urgency::kNeededHere) > 0;
  };
  for (BoxIndex box = 0; box < fleet_.size(); ++box) changing += lacks(box) && !is_full(box);
  std::map<BoxIndex, const Piece*> stays;  // of those with the wanted version, a healthy one first
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving || !Good(piece)) continue;
    const Piece*& best = stays[piece.box];
    if (best == nullptr || (piece.Healthy() && !best->Healthy())) best = &piece;
  }
  if (Count().old > 0 || IsOnTrial()) FindFailedRollout();
  for (Piece& piece : found_->pieces) {
    if (piece.leaving || !input_.intent_known) continue;
    const bool bare = IsIllEquipped(piece, spec);
    const bool unwanted = bare || fleet_.Drained(piece.box) || !fleet_.Fits(piece.box, spec);
    const auto best = stays.find(piece.box);
    const bool second = best != stays.end() && best->second != &piece;
    if (unwanted || second) {
      Leave(piece, second ? "a global service runs only one replica per box"
                   : bare ? WhyStranded(piece)
                          : "the service should no longer run on this box");
      draft_.decisions.push_back({"plan.stop", ReplicaName(spec.name, piece.id), piece.cause});
    } else if (piece.spec != service_->hash && failed_ == nullptr && !held_ && changing < AtOnce() &&
               !(piece.Healthy() && GateKeepsOld())) {
      LeaveForNew(piece);
      ++changing;
    }
  }
  const ServiceSpec* const starts = wait_.words.empty() ? &spec : StandIn();
  if (!hold_starts_.empty() || starts == nullptr) return;
  // An older version stands in on each box only where it may run anywhere, any number of times.
  const auto binds = [](const DataPlace& place) { return place.writes || place.kind == PlaceKind::kVolume; };
  if (!starts->global && (std::ranges::any_of(PlacesOfService(*starts), binds) || starts->cron ||
                          starts->singleton != Singleton::kNone))
    return;
  std::vector<BoxIndex> full;
  for (BoxIndex box = 0; box < fleet_.size(); ++box) {
    // A box that has just come back may still run one.
    if (!lacks(box) || !HasReported(fleet_.MemberOf(box).id) || AwaitsMeasureOf(box)) continue;
    if (is_full(box)) {
      if (!FreeMemory({box}, Urgency::kNeededHere, true)) full.push_back(box);
      continue;
    }
    Assignment assignment{.replica = {},
                          .service = spec.name,
                          .spec = starts == &spec ? service_->hash : HashOf(*starts),
                          .stop_survivor = {},
                          .cause = "a global service runs one replica on each box"};
    Put(box, *starts, std::move(assignment));
  }
  if (full.empty()) return;
  Fleet::NoPlace none = fleet_.WhyNoMemory(spec, full.front(), Urgency::kNeededHere);
  draft_.shortages.push_back({spec.name,
                              static_cast<std::uint32_t>(full.size()),
                              std::move(none.why),
                              none.of,
                              {},
                              none.memory_missing_bytes});
}

}  // namespace hs
