// Which boxes have the seats of an open generation. One seat changes at a time: a new member joins without a vote, catches up,
// gets its vote, and then the old one goes.
#include <algorithm>
#include <tuple>

#include "base/rendezvous.h"
#include "core/engines/life_cycle_round.h"

namespace hs {

// Null: its box says nothing of this seat.
const EngineStatus* LifeCycle::Round::StatusOf(const Seat& seat) const {
  const EngineBox* box = BoxOf(facts_, seat.box);
  const bool says = box != nullptr && box->status && box->status->generation == live_->generation &&
                    box->status->seat == seat.number;
  return says ? &*box->status : nullptr;
}

bool LifeCycle::Round::Serves(const Seat& seat) const {
  const EngineStatus* status = StatusOf(seat);
  return status != nullptr && status->state == EngineState::kServing;
}

bool LifeCycle::Round::OthersServe(const Seat& seat) const {
  return std::ranges::all_of(live_->seats, [&](const Seat& other) { return other == seat || Serves(other); });
}

std::string LifeCycle::Round::NameOfBox(NodeId id) const {
  const EngineBox* box = BoxOf(facts_, id);
  return box != nullptr ? box->name : "box " + id.Short();
}

std::size_t LifeCycle::Round::SeatsInZone(const std::vector<Seat>& seats, const std::string& zone) const {
  return static_cast<std::size_t>(std::ranges::count_if(seats, [&](const Seat& seat) {
    const EngineBox* box = BoxOf(facts_, seat.box);
    return box != nullptr && box->zone == zone;
  }));
}

LifeCycle::Round::Fault LifeCycle::Round::FaultOf(const Seat& seat) const {
  const EngineBox* box = BoxOf(facts_, seat.box);
  if (box == nullptr) return Fault::kGone;
  const EngineStatus* status = StatusOf(seat);
  if (status != nullptr && status->state == EngineState::kLost) return Fault::kLost;
  const auto ailing = cycle_.ailing_since_.find(seat.number);
  if (ailing != cycle_.ailing_since_.end() && now_.mono >= ailing->second + rules_.replace_after)
    return Fault::kOverdue;
  if (box->leaving) return Fault::kLeaving;
  return SeatsInZone(live_->seats, box->zone) > 1 ? Fault::kCrowded : Fault::kNone;
}

std::string LifeCycle::Round::WhyGoes(const Seat& seat) const {
  const std::string name = NameOfBox(seat.box);
  const std::string wait = std::to_string(rules_.replace_after / 1s) + " s";
  switch (FaultOf(seat)) {
    case Fault::kGone:
      return name + " has left or was removed";
    case Fault::kLost:
      return "the member on " + name + " has lost its data";
    case Fault::kOverdue:
      return BoxOf(facts_, seat.box)->present ? "the member on " + name + " has not served for " + wait
                                              : name + " has been away for " + wait;
    case Fault::kLeaving:
      return name + " is drained";
    case Fault::kCrowded:
    case Fault::kNone:
      break;
  }
  return "other boxes spread the members better than " + name;
}

// The box for a further seat beside `taken`, of which the one on `replaced` will go; null: there is none. A drained box comes
// last: a person may have added it for its vote alone.
const EngineBox* LifeCycle::Round::BestBox(const std::vector<Seat>& taken, NodeId replaced) const {
  std::vector<Seat> staying = taken;
  std::erase_if(staying, [&](const Seat& seat) { return seat.box == replaced; });
  const auto rank = [&](const EngineBox& box) {
    return std::tuple(cycle_.failed_at_.contains(box.id), box.leaving, SeatsInZone(staying, box.zone),
                      RendezvousDraw(static_cast<std::uint64_t>(rules_.engine), box.id));
  };
  const EngineBox* best = nullptr;
  for (const EngineBox& box : facts_.boxes) {
    if (!box.present || box.unfit || !box.status || box.status->state != EngineState::kIdle) continue;
    if (std::ranges::count(taken, box.id, &Seat::box) > 0) continue;
    if (best == nullptr || rank(box) < rank(*best)) best = &box;
  }
  return best;
}

void LifeCycle::Round::WriteSeats(std::vector<Seat> seats) {
  const auto cause = [this](const Seat& seat) {
    return seat.number == cycle_.changed_seat_ && !cycle_.cause_.empty() ? ": " + cycle_.cause_ : "";
  };
  Roster roster = *live_;
  for (const Seat& seat : seats) {
    roster.number_last = std::max(roster.number_last, seat.number);
    const auto before = std::ranges::find(live_->seats, seat.number, &Seat::number);
    if (before == live_->seats.end()) {
      Say("added", NameOfBox(seat.box) + " gets a member" + cause(seat));
    } else if (seat.votes && !before->votes) {
      Say("promoted", "the member on " + NameOfBox(seat.box) + " has caught up, and votes");
    }
  }
  for (const Seat& seat : live_->seats) {
    if (std::ranges::count(seats, seat.number, &Seat::number) == 0)
      Say("removed", NameOfBox(seat.box) + " has no member any more" + cause(seat));
  }
  roster.seats = std::move(seats);
  actions_.write.push_back(std::move(roster));
}

void LifeCycle::Round::Change(EngineChange::Kind kind, const Seat& seat, std::string cause) {
  cycle_.changed_seat_ = seat.number;
  cycle_.cause_ = std::move(cause);
  const EngineBox* box = BoxOf(facts_, seat.box);
  if (kind == EngineChange::Kind::kRemove && FaultOf(seat) == Fault::kOverdue && box->present)
    cycle_.failed_at_[seat.box] = now_.mono;
  if (rules_.exclusive) {
    actions_.change = EngineChange{kind, live_->generation, seat};
    return;
  }
  std::vector<Seat> seats = live_->seats;
  std::erase(seats, seat);
  if (kind != EngineChange::Kind::kRemove)
    seats.push_back({seat.number, seat.box, kind == EngineChange::Kind::kPromote});
  std::ranges::sort(seats);
  WriteSeats(std::move(seats));
}

// Returns false when the roster is known to be right, and this node may change it.
bool LifeCycle::Round::FollowListing() {
  if (!rules_.exclusive) return false;
  if (listed_ == nullptr) return true;
  if (listed_->gate == EngineListing::Gate::kNew) {
    actions_.change = EngineChange{EngineChange::Kind::kOpen, live_->generation, {}};
    return true;
  }
  if (listed_->seats == live_->seats) return false;
  WriteSeats(listed_->seats);
  return true;
}

void LifeCycle::Round::ChangeSeats() {
  const std::vector<Seat>& seats = live_->seats;
  if (seats.empty()) return;
  if (const auto joins = std::ranges::find(seats, false, &Seat::votes); joins != seats.end()) {
    if (FaultOf(*joins) >= Fault::kOverdue)
      return Change(EngineChange::Kind::kRemove, *joins, WhyGoes(*joins));
    // A member without a vote answers no client of an exclusive engine, which itself refuses the vote to one that lags.
    const EngineStatus* status = StatusOf(*joins);
    if (Serves(*joins) || (rules_.exclusive && status != nullptr && status->state == EngineState::kStarting))
      Change(EngineChange::Kind::kPromote, *joins, "");
    return;
  }
  const Seat& worst =
      *std::ranges::max_element(seats, {}, [this](const Seat& seat) { return FaultOf(seat); });
  if (seats.size() > rules_.members) {
    if (FaultOf(worst) >= Fault::kOverdue || OthersServe(worst))
      Change(EngineChange::Kind::kRemove, worst, WhyGoes(worst));
  } else if (seats.size() == rules_.members || FaultOf(worst) >= Fault::kOverdue) {
    Replace(worst);
  } else if (const EngineBox* box = BestBox(seats)) {
    Change(EngineChange::Kind::kAdd, {live_->number_last + 1, box->id, false},
           "it has " + std::to_string(seats.size()) + " of " + std::to_string(rules_.members) + " members");
  }
}

void LifeCycle::Round::Replace(const Seat& worst) {
  const Fault fault = FaultOf(worst);
  const EngineBox* box = fault == Fault::kNone ? nullptr : BestBox(live_->seats, worst.box);
  if (box != nullptr && fault <= Fault::kLeaving) {
    // A member that serves gives way only to a better place.
    const bool spreads = SeatsInZone(live_->seats, box->zone) == 0;
    if (box->leaving || cycle_.failed_at_.contains(box->id) || !OthersServe(worst) ||
        (fault == Fault::kCrowded && !spreads))
      return;
  }
  if (box != nullptr)
    return Change(EngineChange::Kind::kAdd, {live_->number_last + 1, box->id, false}, WhyGoes(worst));
  // With no other box, a box that is here gets a new seat. That needs the old one gone first.
  const EngineBox* own = BoxOf(facts_, worst.box);
  const bool restarts = fault >= Fault::kOverdue && own != nullptr && own->present && OthersServe(worst);
  const std::size_t seats_min = rules_.exclusive ? 2 : 1;
  if ((restarts || (fault == Fault::kGone && !rules_.exclusive)) && live_->seats.size() > seats_min)
    Change(EngineChange::Kind::kRemove, worst, WhyGoes(worst));
}

}  // namespace hs
