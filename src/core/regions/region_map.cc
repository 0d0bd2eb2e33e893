#include "core/regions/region_map.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"

namespace hs {

void RegionMap::NotePlace(const MemberTable& members, const Member& member) {
  const auto slot = members.SlotOf(member.id);
  if (slot == MemberTable::kNone) return;
  if (places_.size() <= slot) places_.resize(slot + 1);
  places_[slot] = hs::PlaceOf(member.id, member.meta->labels);
}

Place RegionMap::PlaceOf(const MemberTable& members, const Member& member) const {
  return places_[members.SlotOf(member.id)];
}

bool RegionMap::Note(const MemberTable& members, const std::optional<Member>& before, const Member& after) {
  const bool stands_elsewhere = !before || before->meta->labels != after.meta->labels;
  if (stands_elsewhere) NotePlace(members, after);
  const bool counts_elsewhere = stands_elsewhere || IsPresent(before->state) != IsPresent(after.state) ||
                                before->meta->region != after.meta->region;
  const bool claims_otherwise = counts_elsewhere || before->meta->roles != after.meta->roles;
  divide_ = divide_ || counts_elsewhere;
  look_first_ = look_first_ || claims_otherwise;
  const bool forgotten = !members.contains(after.id);
  if (!Several() || gather_ || forgotten) return claims_otherwise;
  const auto known = here_.find(after.id);
  const bool here = Contains(own_, PlaceOf(members, after));
  if (here != (known != here_.end())) {
    gather_ = true;
  } else if (here) {
    known->second = after;
  }
  return claims_otherwise;
}

bool RegionMap::Has(RegionId region) const { return std::ranges::find(leaves_, region) != leaves_.end(); }

RegionId RegionMap::Of(const MemberTable& members, NodeId node) const {
  const Member* member = members.Find(node);
  if (member == nullptr) return 0;
  const Place place = PlaceOf(members, *member);
  const auto leaf = std::ranges::find_if(leaves_, [place](RegionId of) { return Contains(of, place); });
  return leaf == leaves_.end() ? 0 : *leaf;
}

bool RegionMap::Divide(Time now, const MemberTable& members, std::size_t present, std::size_t region_max) {
  const bool small = present <= region_max && std::ranges::all_of(members, [](const auto& entry) {
                       return entry.second.meta->region == 0;
                     });
  std::vector<RegionId> leaves{0};
  if (!small) {
    std::vector<Inhabitant> inhabitants;
    for (const auto& [id, member] : members) {
      if (id == self_ || IsPresent(member.state))
        inhabitants.push_back({PlaceOf(members, member), member.meta->region});
    }
    leaves = Leaves(std::move(inhabitants), region_max);
  }
  if (leaves == leaves_) return false;
  leaves_ = std::move(leaves);
  leaves_since_ = now;
  look_first_ = gather_ = true;
  return true;
}

RegionId RegionMap::Home(const MemberTable& members) const {
  const Place place = PlaceOf(members, members.at(self_));
  const auto home = std::ranges::find_if(leaves_, [place](RegionId of) { return Contains(of, place); });
  HS_CHECK(home != leaves_.end());
  return *home;
}

void RegionMap::Enter(Time now, RegionId region) {
  own_ = region;
  own_since_ = now;
  gather_ = true;
}

bool RegionMap::Gather(const MemberTable& members) {
  if (!Several() || !std::exchange(gather_, false)) return false;
  here_ = {};
  for (const auto& [id, member] : members) {
    if (Contains(own_, PlaceOf(members, member))) here_.emplace(id, member);
  }
  return true;
}

NodeId RegionMap::FindRegionLeader(const MemberTable& members, NodeId controller) {
  if (leaves_.front() == own_) return controller;
  if (std::exchange(look_first_, false)) first_controller_ = FirstController(members);
  return first_controller_;
}

NodeId RegionMap::FirstController(const MemberTable& members) const {
  NodeId region_leader;
  Term term = 0;
  for (const auto& [id, member] : members) {
    const RoleClaim& roles = member.meta->roles;
    if (!roles.controller || !IsPresent(member.state)) continue;
    if (!Contains(leaves_.front(), PlaceOf(members, member))) continue;
    if (std::tie(roles.term, id) > std::tie(term, region_leader))
      std::tie(term, region_leader) = std::tie(roles.term, id);
  }
  return region_leader;
}

}  // namespace hs
