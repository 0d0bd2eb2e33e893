#include "core/placement/gathering.h"

#include <algorithm>
#include <numeric>

#include "core/model/zone.h"

namespace hs {

bool IsBoundToBox(const DesiredService& service) {
  const ServiceSpec& spec = service.spec;
  if (spec.global || spec.cron) return false;
  return !MayMove(spec) || !service.group.name.empty() ||
         std::ranges::any_of(spec.constraints, [](const Constraint& constraint) {
           return constraint.equal && (constraint.label == "node.hostname" || constraint.label == "node.id");
         });
}

bool MayBePulled(const DesiredService& service) {
  return !service.spec.global && !service.spec.cron && !IsBoundToBox(service);
}

Gathering::Gathering(const Fleet& fleet, const DesiredService& service, const Pull* pull, bool in_regions)
    : fleet_(fleet), pull_(pull) {
  if (pull == nullptr || service.replicas == 0) return;
  near_.resize(fleet.size());
  for (BoxIndex box = 0; box < fleet.size(); ++box) {
    const Member& member = fleet.MemberOf(box);
    near_[box] = pull->zone.empty() ? member.id == pull->box : ZoneOf(member) == pull->zone;
  }
  // A region cannot tell whether its replica is the one that stays outside.
  wanted_ = service.replicas == 1 && !in_regions ? 1
            : pull->zone.empty()                 ? service.replicas / 2
                                                 : service.replicas - 1;
  wanted_ = std::min(wanted_, pull->most);
}

std::uint32_t Gathering::CountNear(const Spread& spread) const {
  std::uint32_t count = 0;
  for (BoxIndex box = 0; box < near_.size(); ++box) count += near_[box] ? spread.boxes[box] : 0;
  return count;
}

BoxIndex Gathering::PlaceNear(const ServiceSpec& spec, const Spread& spread, Time settled) const {
  if (CountNear(spread) >= wanted_) return kNoBox;
  BoxIndex best = kNoBox;
  for (BoxIndex box = 0; box < near_.size(); ++box) {
    if (!near_[box] || !fleet_.HasRoomToSpare(box, spec) || fleet_.MemberOf(box).alive_since > settled)
      continue;
    if (best == kNoBox || fleet_.Crowding(spread, box) < fleet_.Crowding(spread, best)) best = box;
  }
  return best;
}

std::optional<Fleet::Move> Gathering::FindMove(const ServiceSpec& spec, const Spread& spread, Time settled,
                                               bool runs_elsewhere) const {
  const bool single = std::accumulate(spread.boxes.begin(), spread.boxes.end(), 0U) == 1;
  if (single || wanted_ == 0 || CountNear(spread) > wanted_)
    return fleet_.FindMove(spec, spread, settled, runs_elsewhere);
  if (const BoxIndex to = PlaceNear(spec, spread, settled); to != kNoBox) {
    Spread after = spread;
    fleet_.Add(after, to);
    BoxIndex from = kNoBox;
    for (BoxIndex box = 0; box < near_.size(); ++box) {
      if (near_[box] || spread.boxes[box] == 0 || !fleet_.Open(box)) continue;
      if (from == kNoBox || fleet_.Crowding(after, box) > fleet_.Crowding(after, from)) from = box;
    }
    if (from != kNoBox) return Fleet::Move{from, to, Words(), true};
  }
  return fleet_.FindMove(spec, spread, settled, runs_elsewhere, near_);
}

std::string Gathering::Words() const {
  return "near " + pull_->toward + (pull_->zone.empty() ? ", on its box" : ", in zone " + pull_->zone) +
         ": " + TrafficInWords(*pull_);
}

}  // namespace hs
