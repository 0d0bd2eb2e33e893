// Moves for balance: begun when all is well, finished when the successor is, undone when it is not.
#include <algorithm>
#include <set>

#include "core/model/in_place.h"
#include "core/placement/followed_path.h"
#include "core/placement/service_plan.h"

namespace hs {

// The replica that was started to take this one's place and has neither taken it nor failed.
Piece* ServicePlan::Successor(const Piece& piece) {
  for (Piece& other : found_->pieces) {
    if (!other.leaving && other.prior != nullptr && other.prior->replaces == piece.id && Good(other))
      return &other;
  }
  return nullptr;
}

// One replica more than wanted is there on purpose.
bool ServicePlan::MoveUnderWay() {
  return std::ranges::any_of(
      found_->pieces, [this](const Piece& piece) { return !piece.leaving && Successor(piece) != nullptr; });
}

// A surplus replica that is not healthy yet, on a box that has come back, say: when it would be moved there
// anyway once it is gone, it is left to start, and one on a fuller box goes when it is healthy.
bool ServicePlan::WorthWaitingFor(const Piece& piece) const {
  if (service_->replicas == 0 || !MayMove(service_->spec) || !piece.Ailing() || Failed(piece) ||
      !Good(piece) || !fleet_.Open(piece.box))
    return false;
  return std::ranges::any_of(found_->pieces, [&](const Piece& other) {
    return !other.leaving && other.Healthy() && fleet_.Fuller(spread_, other.box, piece.box);
  });
}

// Whose successor is healthy goes; a successor that does not get healthy goes itself.
void ServicePlan::FinishMoves() {
  if (!input_.intent_known) return;
  for (Piece& piece : found_->pieces) {
    if (piece.leaving) continue;
    Piece* successor = Successor(piece);
    if (successor == nullptr) continue;
    const std::string& service = service_->spec.name;
    const std::string place = BoxName(fleet_.MemberOf(successor->box));
    if (Failed(*successor)) {
      Leave(*successor,
            "the move to " + place + " failed: the new replica did not become healthy there" +
                (successor->status->last_error.empty() ? "" : " (" + successor->status->last_error + ")"));
      draft_.decisions.push_back({"plan.move-failed", ReplicaName(service, successor->id), successor->cause});
      draft_.decisions.push_back({kRemedySuspended, service,
                                  "the move to " + place +
                                      " failed, so rebalancing of this service is suspended for at least " +
                                      SuspensionText(kFailedMoveTerms.suspension_first)});
      draft_.moves_failed.push_back(service_->hash);
      continue;
    }
    const Counts counts = Count();
    const std::uint32_t healthy_after = counts.healthy - (piece.Healthy() ? 1 : 0);
    if (!successor->Healthy() || counts.stay <= service_->replicas || healthy_after < service_->replicas)
      continue;
    const bool sick = piece.status != nullptr && piece.status->outlier.ejections > 0;
    Leave(piece, (sick ? "it failed requests or was slow, and was replaced on " : "moved to ") + place +
                     ", where " + ReplicaName(service, successor->id) + " is healthy");
    draft_.decisions.push_back({"plan.stop", ReplicaName(service, piece.id), piece.cause});
  }
}

std::optional<Fleet::Move> ServicePlan::ReliefBy(const Outline& outline, const ServiceSpec& place,
                                                 const Piece& piece) const {
  const ReplicaUse* measured = fleet_.UseOf(piece.box, piece.id);
  if (piece.going || !piece.Healthy() || measured == nullptr || measured->usual_bytes == 0)
    return std::nullopt;
  Spread spread = fleet_.NewSpread();
  for (const BoxIndex box : outline.boxes) fleet_.Add(spread, box);
  Resources use = measured->now;
  if (PullInForce(*outline.wanted) != nullptr) use.cpu_millicores = 0;  // The pull has its own limit of CPU.
  return fleet_.FindRelief(place, spread, piece.box, use, input_.now - input_.tunables.move_settle);
}

// Another box on which the replica fits, if it may move. Otherwise kNoBox.
BoxIndex ServicePlan::OtherBoxFor(const Outline& outline, ServiceSpec place, const Piece& piece) const {
  const DesiredService& service = *outline.wanted;
  if (!MayBePulled(service) || StopsFirst(place, service.replicas) || !piece.Healthy() ||
      !fleet_.FootprintOf(place.name).IsMeasured())
    return kNoBox;
  Spread spread = fleet_.NewSpread();
  for (const BoxIndex box : outline.boxes) fleet_.Add(spread, box);
  place.constraints.push_back({"node.id", fleet_.MemberOf(piece.box).id.Hex(), false});
  return fleet_.AnyOpen(place) ? fleet_.Place(place, spread) : kNoBox;
}

// The service can run only on `box`, so it claims the memory of replicas that can run elsewhere.
void ServicePlan::ClaimFromMovable(BoxIndex box) {
  const std::string& name = service_->spec.name;
  Headroom room = fleet_.RoomOf(box);
  for (const auto& [other_name, other] : outlines_) {
    for (const Piece& piece : *other.pieces) {
      if (piece.box == box && (piece.going || OtherBoxFor(other, other.wanted->spec, piece) != kNoBox))
        room.Remove(piece.charge);
    }
  }
  if (room.MissingBytes(fleet_.FootprintOf(name), UrgencyOfNext(0)) > 0) return;
  draft_.memory.claims[name] = fleet_.MemberOf(box).id;
  fleet_.RoomOf(box).Add(fleet_.ChargeOf(box, name));
}

// A move off a box that cannot hold both this replica and the service that has claimed its memory.
std::optional<Fleet::Move> ServicePlan::MoveOutOfTheWay(const ServiceSpec& place, const Piece& piece) const {
  if (input_.memory.claims.empty() || moves_under_way_ > 0 || piece.going) return std::nullopt;
  const auto claimant = std::ranges::find_if(outlines_, [&](const auto& entry) {
    return entry.second.claimed == piece.box && entry.second.boxes.empty();
  });
  const Footprint present{.usual_bytes = piece.charge.now.memory_bytes};
  if (claimant == outlines_.end() || RoomBeside(piece, false).MissingBytes(present, Urgency::kNeeded) == 0)
    return std::nullopt;
  const BoxIndex to = OtherBoxFor(outlines_.at(place.name), place, piece);
  if (to == kNoBox) return std::nullopt;
  return Fleet::Move{piece.box, to,
                     claimant->first + " needs the memory of " + BoxName(fleet_.MemberOf(piece.box))};
}

// A move off a tight box, and its replica. A replica stays if one that is twice as large can move instead.
std::pair<std::optional<Fleet::Move>, const Piece*> ServicePlan::FindRelief(const ServiceSpec& place) const {
  if (!service_->group.name.empty()) return {std::nullopt, nullptr};
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving) continue;
    if (auto way = MoveOutOfTheWay(place, piece)) return {std::move(way), &piece};
    if (!fleet_.IsTight(piece.box)) continue;
    const auto move = ReliefBy(outlines_.at(place.name), place, piece);
    if (!move) continue;
    const std::uint64_t twice = 2 * move->relief_permille;
    const auto helps_more = [&](const auto& entry) {
      const Outline& other = entry.second;
      const DesiredService& service = *other.wanted;
      std::vector<DataPlace> paths;
      AddBoxPaths(service.spec, paths);
      const bool is_free =
          MayBePulled(service) && paths.empty() && !StopsFirst(service.spec, service.replicas) &&
          service.spec.restart.when == RestartWhen::kAlways && !service.on_hold && other.renewed &&
          other.boxes.size() == service.replicas && std::ranges::all_of(*other.pieces, &Piece::Healthy) &&
          input_.moves.NotBefore(service.hash) <= input_.now;
      return is_free && std::ranges::any_of(*other.pieces, [&](const Piece& rival) {
               const auto better =
                   rival.box == piece.box ? ReliefBy(other, service.spec, rival) : std::nullopt;
               return better && better->relief_permille > twice;
             });
    };
    if (std::ranges::none_of(outlines_, helps_more)) return {move, &piece};
  }
  return {std::nullopt, nullptr};
}

// One replica moves off a tight box, toward its pull, or to where the spread gets more even. All of the service
// must be well.
void ServicePlan::BeginMove() {
  const ServiceSpec& spec = service_->spec;
  const Counts counts = Count();
  const std::uint32_t target = service_->replicas;
  const bool well = started_ == 0 && counts.stay == target && counts.good_healthy == target && target > 0;
  if (!well || !MayMove(spec) || path_box_ || !input_.intent_known || !hold_starts_.empty()) return;
  if (input_.tunables.moves_at_once == 0 || service_->on_hold) return;
  if (std::ranges::find(draft_.moves_failed, service_->hash) != draft_.moves_failed.end()) return;
  std::optional<ServiceSpec> narrower;
  if (!input_.faults.IsEmpty() || faulty_ != kNoBox) narrower = WhereItMayRun(spec, service_->hash);
  const auto survivor = input_.survivors_elsewhere.find(spec.name);
  const bool runs_elsewhere = survivor != input_.survivors_elsewhere.end() && survivor->second;
  const ServiceSpec& place = narrower ? *narrower : spec;
  auto [move, relieving] = FindRelief(place);
  if (!move) {
    move = GatheringOf(PullInForce(*service_))
               .FindMove(place, spread_, input_.now - input_.tunables.move_settle, runs_elsewhere);
  }
  if (!move) return;
  const Time not_before = input_.moves.NotBefore(service_->hash);
  if (input_.now < not_before && not_before - input_.now > input_.tunables.move_pause) return;  // one failed
  if (input_.now < not_before || moves_under_way_ >= input_.tunables.moves_at_once) {
    if (input_.now < not_before) draft_.look_again_at = std::min(draft_.look_again_at, not_before);
    Await("a move to " + BoxName(fleet_.MemberOf(move->to)) +
          " waits, because replica moves are rate-limited");
    return;
  }
  if (AwaitsMeasureOf(move->to)) return;
  // The newest of that box: the others have served for longer. Not one that another's stop still waits for.
  const Piece* moved = nullptr;
  std::set<ReplicaId> survivors;
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving && piece.prior != nullptr) survivors.insert(piece.prior->stop_survivor);
  }
  const auto age = [](const Piece& piece) { return std::pair(piece.status->since_ms, piece.id); };
  for (const Piece& piece : found_->pieces) {
    if (piece.leaving || piece.box != move->from || survivors.contains(piece.id)) continue;
    if (relieving != nullptr && relieving != &piece) continue;
    if (moved == nullptr || age(piece) > age(*moved)) moved = &piece;
  }
  if (moved == nullptr) {
    Await("a move waits until the stopping replicas have exited");
    return;
  }
  Assignment assignment{
      .replica = {}, .service = spec.name, .spec = service_->hash, .stop_survivor = {}, .cause = {}};
  assignment.replaces = moved->id;
  assignment.cause = "moved here from " + BoxName(fleet_.MemberOf(move->from)) +
                     (move->for_traffic ? " to be " : " to spread the work: ") + move->why;
  // One whose stop was just taken back has been told of already.
  if (!moved->going) fleet_.MarkGoing(moved->box, spec.reserve, moved->charge);
  ++moves_under_way_;
  draft_.moves_begun.push_back(service_->hash);
  Put(move->to, spec, std::move(assignment));
}

}  // namespace hs
