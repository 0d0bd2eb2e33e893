#include "core/placement/service_plan.h"

#include <algorithm>
#include <tuple>

#include "base/rendezvous.h"
#include "core/model/devices.h"

namespace hs {
namespace {

// "NAME: " before what is said about a service.
std::string Of(const std::string& service, const std::string& words) { return service + ": " + words; }

bool CannotRun(const Piece& piece) {
  const bool never_started =
      piece.Ailing() && !piece.status->last_error.empty() && piece.status->state == ReplicaState::kPreparing;
  return never_started || piece.Troubled();
}

}  // namespace

void ServicePlan::Stay(Piece& piece, std::string cause) {
  piece.leaving = false;
  piece.survivor = ReplicaId{};
  piece.cause = std::move(cause);
  fleet_.Add(spread_, piece.box);
}

void ServicePlan::Leave(Piece& piece, std::string cause) {
  piece.leaving = true;
  piece.cause = std::move(cause);
  fleet_.Remove(spread_, piece.box);
}

// It cannot start, or not go on, where it is, for want of a disk that takes writes, or of a device.
bool ServicePlan::Stranded(const Piece& piece) const {
  if (IsIllEquipped(piece, service_->spec)) return BoundTo() != fleet_.MemberOf(piece.box).id;
  // A replica on a hung disk passes its checks until it touches a file.
  const bool hangs = HasHungDisk(fleet_.MemberOf(piece.box)) && !piece.Ended() && !service_->spec.global &&
                     !BoundTo() && !path_box_;
  return fleet_.BetterElsewhere(piece.box, service_->spec) && (hangs || CannotRun(piece));
}

// What must be with it goes where the device is, unless it runs here already.
bool ServicePlan::IsIllEquipped(const Piece& piece, const ServiceSpec& spec) const {
  const bool better =
      spec.global ? fleet_.LeavesOut(piece.box, spec) : fleet_.BetterEquippedElsewhere(piece.box, spec);
  return better && (piece.leaving || CannotRun(piece));
}

std::string ServicePlan::WhyStranded(const Piece& piece) const {
  const Member& member = fleet_.MemberOf(piece.box);
  if (const std::string* device = fleet_.Lacks(piece.box, service_->spec))
    return BoxName(member) + " lacks " + DeviceInWords(*device);
  return "the replica cannot use the disk of " + BoxName(member) + ", which is " +
         ToString(member.meta->roles.disk);
}

ServicePlan::Counts ServicePlan::Count() const {
  Counts counts;
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving) {
      ++counts.leaving;
      continue;
    }
    ++counts.stay;
    counts.healthy += piece.Healthy();
    counts.old += piece.spec != service_->hash;
    counts.old_healthy += piece.spec != service_->hash && piece.Healthy();
    if (!Good(piece)) {
      ++counts.passing;
      continue;
    }
    ++counts.good;
    const bool failed = Failed(piece);
    counts.good_healthy += piece.Healthy();
    counts.good_proven += IsProven(piece);
    counts.good_settling += !failed && !IsSettled(piece);
    counts.good_stuck += failed;
  }
  // The last one that a gate lets in replaces no old replica yet.
  counts.good_proven = std::min(counts.good_proven, NewAtMost() - 1);
  return counts;
}

// An order to stop is withdrawn while it still can be, when what stays has become too little.
void ServicePlan::TakeBackStops() {
  std::vector<Piece*> open;
  bool any_healthy = false;
  std::uint32_t stay = 0;
  for (Piece& piece : found_->pieces) {
    if (piece.leaving && !piece.Signalled() && !piece.displaced) open.push_back(&piece);
    if (piece.leaving) continue;
    ++stay;
    any_healthy = any_healthy || piece.Healthy();
  }
  std::sort(open.begin(), open.end(), [&](const Piece* a, const Piece* b) {
    return std::make_tuple(!Good(*a), !a->Healthy(), a->id) <
           std::make_tuple(!Good(*b), !b->Healthy(), b->id);
  });
  for (Piece* piece : open) {
    // One that serves also needs a survivor that does.
    const bool only_here = service_->replicas == 0 && OnlyHere();
    const bool irreplaceable = piece->Healthy() && !any_healthy && (service_->replicas > 0 || only_here);
    if (stay >= service_->replicas && !irreplaceable) continue;
    ++stay;
    any_healthy = any_healthy || piece->Healthy();
    Stay(*piece, only_here ? "its stop is cancelled: no other region has a healthy replica any more"
                           : "its stop is cancelled: " + Plural(service_->replicas, "replica") +
                                 " desired, and too few would remain");
    draft_.decisions.push_back({"plan.keep", ReplicaName(service_->spec.name, piece->id), piece->cause});
  }
}

// One id on several boxes (a copied directory, a disk that was put back), all healthy: none can be the survivor
// of another.
bool ServicePlan::AllAreTwins() const {
  const auto& pieces = found_->pieces;
  return std::ranges::all_of(pieces, [&pieces](const Piece& piece) {
    return !piece.leaving && piece.Healthy() && piece.id == pieces.front().id;
  });
}

// Somebody else is healthy, under an id of his own.
bool ServicePlan::HasSurvivor(const Piece& victim) const {
  return std::ranges::any_of(found_->pieces, [&](const Piece& piece) {
    return !piece.leaving && piece.Healthy() && piece.id != victim.id;
  });
}

// Other regions are to have it and none has a healthy one: they may have lost theirs since that was decided.
bool ServicePlan::OnlyHere() const {
  const auto elsewhere = input_.survivors_elsewhere.find(service_->spec.name);
  return elsewhere != input_.survivors_elsewhere.end() && !elsewhere->second;
}

// Ids that several boxes say they run.
std::set<ReplicaId> ServicePlan::Twins() const {
  std::set<ReplicaId> seen, twins;
  for (const Piece& piece : found_->pieces) {
    if (!seen.insert(piece.id).second) twins.insert(piece.id);
  }
  return twins;
}

// The next replica that can be spared, or null. In this order: not good before good, ailing before healthy,
// a twin, the most crowded domain and box, the newest, and the lesser draw.
Piece* ServicePlan::NextVictim(const Counts& counts, const std::set<ReplicaId>& twins) {
  const std::uint32_t target = service_->replicas;
  if (counts.stay + started_ <= target + (MoveUnderWay() ? 1 : 0)) return nullptr;
  // When good replicas have failed for long, a drained box does not wait for them. A redeploy does: the old
  // version serves in their place.
  const std::uint32_t stuck = counts.old > 0 ? 0 : std::min(target, counts.good_stuck);
  const std::uint32_t healthy_floor = target - stuck;
  // Passing ones count whatever their health.
  const std::uint32_t covered = (counts.old > 0 ? counts.good_proven : counts.good_healthy) + counts.passing;

  using Key = std::tuple<bool, bool, bool, std::array<std::uint64_t, 6>, WallMs, std::uint64_t, ReplicaId>;
  Piece* victim = nullptr;
  Key best;
  for (Piece& piece : found_->pieces) {
    if (piece.leaving) continue;
    const bool good = Good(piece);
    if (counts.old == 0 && WorthWaitingFor(piece)) continue;
    // What twins wait for, so that one of them can go.
    if (!twins.empty() && !twins.contains(piece.id) && !piece.Healthy() && !Failed(piece)) continue;
    if (good ? counts.good <= target : covered < healthy_floor + 1) continue;
    if (piece.Healthy() && (counts.healthy < healthy_floor + 1 || (target > 0 && counts.healthy < 2)))
      continue;
    if (piece.Healthy() && target > 0 && !HasSurvivor(piece)) continue;
    if (piece.Healthy() && target == 0 && OnlyHere()) continue;
    // A redeploy that has stopped keeps its old replicas, but for those above the wanted number.
    if (failed_ != nullptr && piece.spec != service_->hash && piece.Healthy() &&
        counts.old + counts.good_proven <= target)
      continue;
    const Key key{!good,
                  !piece.Healthy() || IsEjected(*piece.status),
                  twins.contains(piece.id),
                  fleet_.Crowding(spread_, piece.box),
                  piece.status == nullptr ? 0 : piece.status->since_ms,
                  ~RendezvousDraw(Hash64(service_->spec.name), fleet_.MemberOf(piece.box).id),
                  piece.id};
    if (victim == nullptr || key > best) std::tie(victim, best) = std::tuple(&piece, key);
  }
  return victim;
}

void ServicePlan::ChooseStops() {
  if (!input_.intent_known) return;
  Counts counts = Count();
  if (counts.stay + started_ <= service_->replicas) return;
  const std::set<ReplicaId> twins = Twins();
  while (Piece* victim = NextVictim(counts, twins)) {
    std::string cause;
    if (victim->spec != service_->hash) {
      cause = "replaced by the new version";
    } else if (fleet_.Drained(victim->box)) {
      cause = BoxName(fleet_.MemberOf(victim->box)) +
              " is drained or excluded from placement, and its work runs elsewhere";
    } else if (IsAtFault(*victim)) {
      cause = "it does not start on " + BoxName(fleet_.MemberOf(victim->box)) + ", and runs elsewhere";
    } else if (Stranded(*victim)) {
      cause = WhyStranded(*victim) + ", and is replaced elsewhere";
    } else {
      cause = std::to_string(counts.stay) + " present, " + std::to_string(service_->replicas) + " desired";
    }
    Leave(*victim, std::move(cause));
    draft_.decisions.push_back({"plan.stop", ReplicaName(service_->spec.name, victim->id), victim->cause});
    counts = Count();
  }
}

// A healthy replica that stays: of the wanted version, on another box, and the same as before where possible.
ReplicaId ServicePlan::SurvivorFor(const Piece& victim) const {
  if (victim.displaced) return victim.id;
  if (service_->replicas == 0) {
    const auto elsewhere = input_.survivors_elsewhere.find(service_->spec.name);
    const bool known = elsewhere != input_.survivors_elsewhere.end() && elsewhere->second;
    return known ? elsewhere->second : victim.id;
  }
  const ReplicaId before = victim.prior == nullptr ? ReplicaId{} : victim.prior->stop_survivor;
  // Of a move: the one that took its place.
  for (const Piece& piece : found_->pieces) {
    const bool successor = piece.prior != nullptr && piece.prior->replaces == victim.id;
    if (successor && !piece.leaving && piece.Healthy()) return piece.id;
  }
  using Key = std::tuple<bool, bool, bool, std::uint64_t>;
  ReplicaId survivor;
  Key best{};
  for (const Piece& piece : found_->pieces) {
    // One id on two boxes (a copied directory): an order that names itself as its survivor would wait for
    // nobody.
    if (piece.leaving || !piece.Healthy() || piece.id == victim.id) continue;
    const Key key{Good(piece), piece.id == before, piece.box != victim.box,
                  Mix64(piece.id.value ^ victim.id.value)};
    if (!survivor || key > best) std::tie(survivor, best) = std::tuple(piece.id, key);
  }
  return survivor ? survivor : victim.id;
}

void ServicePlan::Emit(const std::string& name, std::vector<Piece>& pieces) {
  const bool is_wanted = service_ != nullptr && service_->spec.name == name && service_->replicas > 0;
  for (Piece& piece : pieces) {
    const bool makes_way = is_wanted && piece.survivor == piece.id && piece.spec != service_->hash;
    draft_.nodes[fleet_.MemberOf(piece.box).id].push_back(
        {piece.id, name, piece.spec, piece.survivor, std::move(piece.cause),
         piece.prior == nullptr ? ReplicaId{} : piece.prior->replaces,
         makes_way ? service_->hash : SpecHash{}});
  }
}

void ServicePlan::SayPending() {
  const std::string& name = service_->spec.name;
  const Counts counts = Count();
  std::uint32_t settling = started_;
  const Piece* example = nullptr;
  std::uint32_t held_up = 0;
  for (const Piece& piece : found_->pieces) {
    if (service_->spec.global && !piece.leaving && IsAtFault(piece)) {
      ++held_up;
      continue;
    }
    if (piece.leaving || piece.Healthy() ||
        (failed_ != nullptr && piece.spec == service_->hash && Failed(piece)))
      continue;
    ++settling;
    if (example == nullptr && piece.status != nullptr && !piece.status->last_error.empty()) example = &piece;
  }
  if (settling > 0) {
    draft_.pending.push_back(Of(name, Plural(settling, "replica") + " not healthy yet" +
                                          (example ? " (" + example->status->last_error + ")" : "")));
  }
  if (held_up > 0) {
    draft_.shortages.push_back(
        {name, held_up, "it does not start on " + BoxName(fleet_.MemberOf(faulty_)), ShortOf::kRoom});
  }
  if (counts.leaving > 0) draft_.pending.push_back(Of(name, Plural(counts.leaving, "replica") + " stopping"));
  if (failed_ != nullptr || (!wait_.failed.empty() && counts.old > 0)) {
    const std::string cause =
        failed_ != nullptr ? failed_cause_ : "it depends on " + wait_.failed + ", which failed";
    const std::uint32_t target = service_->replicas;
    draft_.shortages.push_back({name, target - std::min(target, counts.good_healthy),
                                "the redeploy stopped: " + cause +
                                    (counts.old_healthy > 0 ? "; the old version keeps running"
                                                            : "; no replica of the old version runs"),
                                ShortOf::kVersion});
  } else if (counts.old > 0) {
    draft_.pending.push_back(Of(name, "redeploy, " + std::to_string(counts.good_healthy) + " of " +
                                          std::to_string(service_->replicas) + " on the new version"));
  }
}

void ServicePlan::Remove(std::string_view name, std::vector<Piece>& pieces) {
  const std::string service(name);
  const Outline* heir = Heir(service);
  const std::set<ReplicaId> in_the_way =
      heir == nullptr || !input_.intent_known ? std::set<ReplicaId>{} : InTheWayOf(*heir, pieces);
  for (Piece& piece : pieces) {
    if (!piece.Ended()) outgoing_.push_back({service, piece.spec, piece.box});
    const bool was_leaving = piece.prior != nullptr && piece.prior->stop_survivor;
    if (!input_.intent_known) {
      piece.survivor = was_leaving ? piece.prior->stop_survivor : ReplicaId{};
      piece.cause =
          piece.prior != nullptr
              ? piece.prior->cause
              : "left running, since the controller may not have received the full configuration yet";
      continue;
    }
    const bool makes_room = in_the_way.contains(piece.id);
    if (heir != nullptr && !heir->serves && !was_leaving && !makes_room) {
      piece.cause = "it serves until " + heirs_.at(service) + ", which replaces it, is serving";
      continue;
    }
    removed_.push_back(&piece);
    piece.survivor = heir != nullptr && heir->survivor ? heir->survivor : piece.id;
    piece.cause = "service " + service + " is no longer in the desired state" +
                  (makes_room ? ", and " + heirs_.at(service) + " does not fit beside it" : "");
    if (!was_leaving) draft_.decisions.push_back({"plan.stop", ReplicaName(service, piece.id), piece.cause});
  }
  if (!pieces.empty()) {
    draft_.pending.push_back(Of(
        service,
        Plural(pieces.size(), "replica") +
            (input_.intent_known ? " stopping"
                                 : " of a service whose configuration the controller has not received yet")));
  }
  Emit(service, pieces);
}

// Stops look at everything that stays.
void ServicePlan::SpreadAll() {
  spread_ = fleet_.NewSpread();
  for (const Piece& piece : found_->pieces) {
    if (!piece.leaving) fleet_.Add(spread_, piece.box);
  }
}

void ServicePlan::Decide(const DesiredService& service, ServicePieces& found) {
  service_ = &service;
  found_ = &found;
  started_ = 0;
  spread_ = fleet_.NewSpread();
  for (Piece& piece : found.pieces) {
    const bool was_run = piece.prior != nullptr && !piece.prior->stop_survivor;
    if (piece.displaced) {
      piece.cause = input_.memory.displaced.at(piece.id);
    } else if (piece.leaving) {
      piece.cause = piece.prior != nullptr && !was_run ? piece.prior->cause : "it was stopping already";
    } else {
      Stay(piece, was_run ? piece.prior->cause : "it was already running on this box");
    }
  }
  failed_ = nullptr;
  if (const BoxIndex box = outlines_.at(service.spec.name).claimed; box != kNoBox)
    fleet_.RoomOf(box).Remove(fleet_.ChargeOf(box, service.spec.name));
  FindBoxOfPaths();
  NoteTrial();
  NoteStoppedFirst();
  FindFaultyBox();
  if (service.done) StopFormer();
  if (service.done || Paused() || RunGoesOn()) return Emit(service.spec.name, found.pieces);
  SetAsideEnded();
  FindWhatIsAwaited();
  WithdrawKilled();
  if (service.spec.global || MustStopFirst() || MustLeaveRegion() || StopFirstForMemory()) {
    service.spec.global ? DecideOnEach() : DecideInPlace();
    for (Piece& piece : found.pieces) {
      if (piece.leaving) piece.survivor = piece.id;
    }
    SayPending();
    return Emit(service.spec.name, found.pieces);
  }
  TakeBackStops();
  if (InRedeploy() || IsOnTrial()) FindFailedRollout();
  Wanted wanted = HowManyToStart();
  if (wanted.of_new + wanted.of_old > 0 && AwaitsTheOtherPart()) wanted = {};
  const ServiceSpec* old_spec =
      wanted.of_old > 0 ? (wait_.words.empty() ? ProvenOldSpec() : StandIn()) : nullptr;
  if (old_spec != nullptr)
    Start(*old_spec, HashOf(*old_spec), wanted.of_old, "replaces a lost replica of the running version: ");
  // In a redeploy the new version is spread by itself: what it replaces will be gone.
  if (Count().old > 0) {
    spread_ = fleet_.NewSpread();
    for (const Piece& piece : found.pieces) {
      if (!piece.leaving && Good(piece)) fleet_.Add(spread_, piece.box);
    }
  }
  Start(service.spec, service.hash, wanted.of_new, "");
  if (started_ > 0 && Count().old > 0) outlines_.at(service.spec.name).overlaps = true;
  SpreadAll();
  FinishMoves();
  ChooseStops();
  ReplaceSick();
  BeginMove();
  for (Piece& piece : found.pieces) {
    if (piece.leaving) piece.survivor = SurvivorFor(piece);
  }
  SayPending();
  Emit(service.spec.name, found.pieces);
}

}  // namespace hs
