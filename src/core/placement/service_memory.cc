// What a service does when its next replica does not fit into the memory of any box.
//
// It waits for memory that is being freed, displaces less important replicas, or stops its old version first.
#include <algorithm>
#include <tuple>

#include "core/placement/service_plan.h"

namespace hs {
namespace {

// Replicas may become healthy only together, so the others wait no longer for an unhealthy first one.
constexpr Duration kFirstMeasurePatience = 10s;
// A wrong usual size must not keep a service down for good. Each failed retry costs the service two kills.
constexpr Duration kMemoryRetryFirst = 10min;
constexpr Duration kMemoryRetryMax = 6h;
// A long or hung run must not hold up a rollout, which may be its fix.
constexpr Duration kRunPatience = 1min;

}  // namespace

// `present` counts the replicas that stay or have been started. A start beyond the wanted number replaces one.
Urgency ServicePlan::UrgencyOfNext(std::uint32_t present) const {
  if (present == 0 && (BoundTo() || path_box_)) return Urgency::kNeededHere;
  const bool is_extra = present >= MinimumReplicasOf(*service_) && present < service_->replicas;
  return is_extra ? Urgency::kOptional : Urgency::kNeeded;
}

// Whether a replica has started that is about to show how large the others will be.
bool ServicePlan::AwaitsFirstMeasure() const {
  if (input_.foreseen || !fleet_.is_measured() || fleet_.FootprintOf(service_->spec.name).IsMeasured())
    return false;
  return started_ > 0 || std::ranges::any_of(found_->pieces, [this](const Piece& piece) {
           if (piece.leaving || piece.Ended() || !fleet_.RoomOf(piece.box).is_measured()) return false;
           if (piece.status != nullptr && piece.status->restarts > 0) return false;
           const Time since = input_.health.AilingSince(piece.id);
           return since == kNever || input_.now - since < kFirstMeasurePatience;
         });
}

// Returns whether a start on `box` waits, and says so in the plan. A box looks emptier than it is until it has
// reported its use. An agent of an older release never does, so the wait is bounded.
bool ServicePlan::AwaitsMeasureOf(BoxIndex box) {
  const Member& member = fleet_.MemberOf(box);
  const bool has_size =
      service_->use.peak.memory_bytes > 0 || fleet_.FootprintOf(service_->spec.name).IsMeasured();
  if (input_.foreseen || !has_size || fleet_.RoomOf(box).is_measured()) return false;
  const Time until = draft_.memory.unmeasured_since->at(member.id) + input_.tunables.start_patience;
  if (input_.now >= until) return false;
  Await("waits until " + BoxName(member) + " has reported its free memory");
  draft_.look_again_at = std::min(draft_.look_again_at, until);
  return true;
}

// Other services must not take the memory that this one is about to get, or has left for a moment.
void ServicePlan::KeepClaimedMemory(const DesiredService& service, const ServicePieces& found) {
  Outline& outline = outlines_.at(service.spec.name);
  const bool has_old = std::ranges::any_of(
      found.pieces, [&](const Piece& piece) { return piece.spec != service.hash && !piece.Ended(); });
  outline.pieces = &found.pieces;
  outline.overlaps =
      has_old && found.pieces.size() > service.replicas && !outline.new_failed && !service.spec.cron;
  const auto is_established = [this](const Piece& piece) {
    const ReplicaUse* use = fleet_.UseOf(piece.box, piece.id);
    return piece.Healthy() && !WasKilledByFullBox(*piece.status) && use != nullptr && use->usual_bytes > 0;
  };
  if (const auto retry = input_.memory.retries.find(service.spec.name);
      retry != input_.memory.retries.end() && service.replicas > 0 &&
      std::ranges::none_of(found.pieces, is_established))
    draft_.memory.retries.insert(*retry);
  const auto claim = input_.memory.claims.find(service.spec.name);
  if (!service.held && claim == input_.memory.claims.end()) return;
  const BoxIndex box = fleet_.Find(service.held ? service.group.box : claim->second);
  const auto holds_it = [&](const Piece& piece) {
    return piece.box == box && (service.held || piece.leaving) && !piece.Ended();
  };
  if (box == kNoBox || std::ranges::any_of(found.pieces, holds_it)) return;
  fleet_.RoomOf(box).Add(fleet_.ChargeOf(box, service.spec.name));
  if (!service.held) outline.claimed = box;
}

// The replicas on `box` that the service may displace, in the order in which they go.
std::vector<ServicePlan::Yielder> ServicePlan::YieldersOn(BoxIndex box, Urgency urgency) const {
  std::vector<Yielder> yielders;
  for (const auto& [name, other] : outlines_) {
    const ServiceSpec& spec = other.wanted->spec;
    if (name == service_->spec.name || std::ranges::count(other.boxes, box) == 0) continue;
    // A run would be cut short, and a replica of unknown size would start again at once.
    const Footprint work = fleet_.FootprintOf(name);
    if (spec.cron || awaited_ends_.contains(name) || !work.IsMeasured() || !work.is_confirmed) continue;
    const auto stays = [this](const Piece& piece) {
      return !piece.leaving && !piece.Ended() && !draft_.memory.displaced.contains(piece.id);
    };
    const bool is_lower = spec.priority < service_->spec.priority;
    auto serving = std::ranges::count_if(*other.pieces,
                                         [&](const Piece& piece) { return stays(piece) && piece.Healthy(); });
    const std::int64_t minimum = MinimumReplicasOf(*other.wanted);
    for (const Piece& piece : *other.pieces) {
      if (piece.box != box || !stays(piece)) continue;
      serving -= piece.Healthy() ? 1 : 0;
      const bool is_extra = !other.wanted->fixed && serving >= minimum;
      if (urgency == Urgency::kOptional ? is_extra && is_lower : is_extra || is_lower)
        yielders.push_back({&piece, &spec, is_extra});
    }
  }
  std::ranges::stable_sort(yielders, {}, [](const Yielder& one) {
    return std::tuple(!one.is_extra, one.spec->priority, one.piece->charge.now.memory_bytes);
  });
  return yielders;
}

// The replicas that must stop, beside those that are stopping, so that one more fits on `box`. Nothing: it
// would not fit then either.
std::optional<std::vector<ServicePlan::Yielder>> ServicePlan::NeededYieldersOn(BoxIndex box, Urgency urgency,
                                                                               bool may_displace) const {
  const Footprint work = fleet_.FootprintOf(service_->spec.name);
  Headroom room = fleet_.RoomOf(box);
  for (const auto& [name, other] : outlines_) {
    for (const Piece& piece : *other.pieces) {
      if (piece.box == box && (piece.leaving || draft_.memory.displaced.contains(piece.id)))
        room.Remove(piece.charge);
    }
  }
  for (const Piece* piece : removed_) {
    if (piece->box == box) room.Remove(piece->charge);
  }
  std::vector<Yielder> all;
  if (may_displace && room.is_measured()) all = YieldersOn(box, urgency);
  for (const Yielder& one : all) room.Remove(one.piece->charge);
  if (room.MissingBytes(work, urgency) > 0) return std::nullopt;
  // Each one is spared that can be, the most important first.
  std::vector<Yielder> needed;
  for (auto one = all.rbegin(); one != all.rend(); ++one) {
    room.Add(one->piece->charge);
    if (room.MissingBytes(work, urgency) == 0) continue;
    room.Remove(one->piece->charge);
    needed.push_back(*one);
  }
  return needed;
}

// Returns whether the memory for one more replica is being freed on one of `boxes`.
bool ServicePlan::FreeMemory(const std::vector<BoxIndex>& boxes, Urgency urgency, bool may_displace) {
  const auto harm = [](const std::vector<Yielder>& all) {
    return std::tuple(!all.empty() && !all.front().is_extra, all.empty() ? 0 : all.front().spec->priority,
                      all.size());
  };
  BoxIndex best = kNoBox;
  std::vector<Yielder> yielders;
  for (const BoxIndex box : boxes) {
    auto needed = NeededYieldersOn(box, urgency, may_displace && input_.intent_known);
    if (!needed || (best != kNoBox && harm(*needed) >= harm(yielders))) continue;
    best = box;
    yielders = *std::move(needed);
  }
  if (best == kNoBox) return false;
  const ServiceSpec& spec = service_->spec;
  const std::string box_name = BoxName(fleet_.MemberOf(best));
  const std::string need =
      spec.name + " (priority " + std::to_string(spec.priority) + ") needs its memory on " + box_name;
  for (const Yielder& one : yielders) {
    Displace(one.spec->name, *one.piece,
             need + (one.is_extra ? ", and this replica is above its service's minimum"
                                  : ", and this replica has priority " + std::to_string(one.spec->priority)));
  }
  if (urgency != Urgency::kOptional) {
    draft_.memory.claims[spec.name] = fleet_.MemberOf(best).id;
    fleet_.RoomOf(best).Add(fleet_.ChargeOf(best, spec.name));
  }
  Await("waits until stopping replicas have freed memory on " + box_name);
  return true;
}

// The replica's service may have been planned already, so the next plan stops it.
void ServicePlan::Displace(const std::string& service, const Piece& piece, std::string cause) {
  draft_.decisions.push_back({"plan.displace", ReplicaName(service, piece.id), cause});
  draft_.memory.displaced.emplace(piece.id, std::move(cause));
  draft_.look_again_at = input_.now;
}

// The headroom of the replica's box without that replica, and without those that stop.
Headroom ServicePlan::RoomBeside(const Piece& piece, bool without_leaks) const {
  Headroom room = fleet_.RoomOf(piece.box);
  for (const auto& [name, other] : outlines_) {
    for (const Piece& beside : *other.pieces) {
      if (beside.box != piece.box) continue;
      const std::uint64_t bytes = beside.charge.now.memory_bytes;
      if (&beside == &piece || beside.leaving || draft_.memory.displaced.contains(beside.id)) {
        room.Remove(beside.charge);
      } else if (without_leaks) {
        room.Remove({.now = {0, bytes - std::min(bytes, fleet_.FootprintOf(name).usual_bytes)}});
      }
    }
  }
  return room;
}

// Its box would restart such a replica for ever. If it once fitted, and only a neighbour's leak is in its way,
// the memory guard deals with that neighbour.
void ServicePlan::WithdrawKilled() {
  const auto was_killed = [](const Piece& piece) {
    return !piece.leaving && piece.Ailing() && !piece.Ended() && WasKilledByFullBox(*piece.status);
  };
  if (!input_.intent_known || std::ranges::none_of(found_->pieces, was_killed)) return;
  const Counts counts = Count();
  if (counts.old > 0 || counts.leaving > 0 || IsOnTrial() || MoveUnderWay() || RunsToItsEnd()) return;
  const Urgency urgency = service_->spec.global ? Urgency::kNeededHere : UrgencyOfNext(counts.stay - 1);
  for (const Piece& piece : found_->pieces) {
    if (!was_killed(piece) || draft_.memory.displaced.contains(piece.id)) continue;
    const ReplicaUse* use = fleet_.UseOf(piece.box, piece.id);
    const bool is_needed = urgency != Urgency::kOptional;
    const Headroom room = RoomBeside(piece, is_needed && use != nullptr && use->usual_bytes > 0);
    if (!room.is_measured() || (is_needed && piece.status->memory_kills.count < 2) ||
        room.MissingBytes(fleet_.FootprintOf(service_->spec.name), urgency) == 0)
      continue;
    return Displace(
        service_->spec.name, piece,
        "it was killed for lack of memory, and does not fit on " + BoxName(fleet_.MemberOf(piece.box)));
  }
}

// Call this in each plan in which the service's first replica lacks memory.
bool ServicePlan::IsRetryDue() {
  const MemoryPlan::Retry first{input_.now + kMemoryRetryFirst, kMemoryRetryFirst};
  MemoryPlan::Retry& retry = draft_.memory.retries.try_emplace(service_->spec.name, first).first->second;
  if (input_.foreseen || service_->on_hold || input_.now < retry.at) return false;
  retry.pause = std::min(2 * retry.pause, kMemoryRetryMax);
  retry.at = input_.now + retry.pause;
  return true;
}

// The box of a service's only replica, if a second copy fits there with half of the memory that a box keeps free.
// That memory returns when the old version stops, and the alternative is an outage. Otherwise kNoBox.
BoxIndex ServicePlan::BoxBesideOld(const ServiceSpec& place) const {
  if (service_->replicas != 1 || found_->pieces.size() != 1 || started_ > 0) return kNoBox;
  const Piece& old = found_->pieces.front();
  const Headroom& room = fleet_.RoomOf(old.box);
  if (old.leaving || old.spec == service_->hash || !old.Healthy() || !room.is_measured() ||
      room.MissingBytes(fleet_.FootprintOf(place.name), Urgency::kNeeded) >
          MemoryFloorOf(room.total_bytes()) / 2)
    return kNoBox;
  return std::ranges::count(fleet_.Candidates(place), old.box) > 0 ? old.box : kNoBox;
}

// Another service whose rollout has a second copy, or has stopped a replica for lack of memory. Empty: none.
std::string ServicePlan::RolloutAhead() const {
  for (const auto& [name, other] : outlines_) {
    if (name == service_->spec.name) continue;
    const SpecHash version = other.wanted->hash;
    const bool stopped =
        input_.memory.stopped_first.contains(version) || draft_.memory.stopped_first.contains(version);
    if (other.overlaps || (stopped && (other.changes || other.claimed != kNoBox))) return name;
  }
  return {};
}

// A scheduled service whose run is in the way of a second copy. Empty: no box has room after its runs either.
std::string ServicePlan::RunAhead(const std::vector<BoxIndex>& boxes, Urgency urgency) const {
  const Footprint work = fleet_.FootprintOf(service_->spec.name);
  for (const BoxIndex box : boxes) {
    Headroom room = fleet_.RoomOf(box);
    for (const auto& [name, other] : outlines_) {
      if (!other.wanted->spec.cron) continue;
      for (const Piece& piece : *other.pieces) {
        if (piece.box != box || piece.Ended()) continue;
        room.Remove(piece.charge);
        if (room.MissingBytes(work, urgency) == 0) return name;
      }
    }
  }
  return {};
}

// The file did not ask for an outage, so the old version returns if the new one fails.
void ServicePlan::NoteStoppedFirst() {
  const auto stopped = input_.memory.stopped_first.find(service_->hash);
  if (stopped == input_.memory.stopped_first.end()) return;
  const auto is_open = [this](const Piece& piece) {
    return piece.spec != service_->hash || !IsProven(piece);
  };
  if (service_->replicas == 0 || (!found_->pieces.empty() && std::ranges::none_of(found_->pieces, is_open)))
    return;
  draft_.memory.stopped_first.insert(*stopped);
  if (service_->spec.update.on_failure == UpdateFailure::kPause && service_->fallback.empty() &&
      !service_->spec.cron)
    draft_.on_trial.insert(service_->hash);
}

// Returns whether the rollout goes on in place. The service then counts only with the replicas that it has.
bool ServicePlan::StopFirstForMemory() {
  const auto& pieces = found_->pieces;
  const auto is_old = [this](const Piece& piece) { return piece.spec != service_->hash && !piece.Ended(); };
  const auto old = std::ranges::find_if(pieces, is_old);
  if (!fleet_.is_measured() || old == pieces.end() || pieces.size() > service_->replicas ||
      service_->spec.update.order != UpdateOrder::kAutomatic)
    return false;
  const auto present = static_cast<std::uint32_t>(pieces.size());
  if (!draft_.memory.stopped_first.contains(service_->hash) ||
      std::ranges::none_of(pieces, &Piece::leaving)) {
    const ServiceSpec place = WhereItMayRun(service_->spec, service_->hash);
    const auto frees_a_place = [&](const Piece& piece) {
      return fleet_.Open(piece.box) && fleet_.Fits(piece.box, place);
    };
    const Urgency urgency = UrgencyOfNext(present);
    if (!hold_starts_.empty() || AwaitsFirstMeasure() || fleet_.Place(place, spread_, urgency) != kNoBox ||
        BoxBesideOld(place) != kNoBox || !std::ranges::all_of(pieces, frees_a_place))
      return false;
    const std::vector<BoxIndex> boxes = fleet_.Candidates(place);
    if (boxes.empty()) return false;  // Reservations are what is short.
    const auto can_yield = [&](BoxIndex box) { return NeededYieldersOn(box, urgency, true).has_value(); };
    if (present < service_->replicas && std::ranges::any_of(boxes, can_yield)) return false;
    if (const std::string ahead = RolloutAhead(); !held_ && !ahead.empty()) {
      Await("waits for the rollout of " + ahead + ", since there is not enough memory for both");
      held_ = true;
    }
    held_ = held_ || FreeMemory(boxes, urgency, false);
    if (const std::string run = RunAhead(boxes, urgency); !run.empty()) {
      const auto earlier = input_.memory.awaits_run_since.find(service_->hash);
      const Time since = earlier == input_.memory.awaits_run_since.end() ? input_.now : earlier->second;
      draft_.memory.awaits_run_since.emplace(service_->hash, since);
      if (!held_ && !input_.foreseen && input_.now - since < kRunPatience) {
        Await("waits for the scheduled run of " + run + " to end, since there is not enough memory for both");
        held_ = true;
      }
    }
    if (!held_ && draft_.memory.stopped_first.try_emplace(service_->hash, old->spec).second)
      draft_.decisions.push_back(
          {"rollout.stop-first", service_->spec.name,
           "the old replica stops first, because no box has the memory for a second copy"});
  }
  if (service_ != &rest_) rest_ = *service_;
  rest_.replicas = present;
  service_ = &rest_;
  return true;
}

// Returns whether the start waits for memory that will be free soon. No box has that memory now.
bool ServicePlan::AwaitsMemory(const ServiceSpec& place, Urgency urgency) {
  const std::vector<BoxIndex> boxes =
      fleet_.is_measured() ? fleet_.Candidates(place) : std::vector<BoxIndex>{};
  if (boxes.empty() || found_->unattended > 0) return false;
  if (AwaitsFirstMeasure()) {
    Await("further replicas start when the memory of the first one has been measured");
    return true;
  }
  const Counts counts = Count();
  const bool is_second_copy = counts.stay + started_ >= service_->replicas &&
                              (counts.old > 0 || counts.good + started_ >= MinimumReplicasOf(*service_));
  if (const std::string ahead = is_second_copy ? RolloutAhead() : ""; !ahead.empty()) {
    Await("waits for the rollout of " + ahead + ", since there is not enough memory for both");
    return true;
  }
  if (FreeMemory(boxes, urgency, !is_second_copy)) return true;
  if (boxes.size() == 1 && counts.stay + started_ == 0) ClaimFromMovable(boxes.front());
  return false;
}

}  // namespace hs
