// The regions of a cluster as one node sees them, kept up to date member by member: which there are, which this node is
// in, and who is in it with it.
//
// Region 0 is the whole cluster while there is one region; then everybody is "here".
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "base/time.h"
#include "core/model/member.h"
#include "core/regions/trie.h"

namespace hs {

class RegionMap {
 public:
  explicit RegionMap(NodeId self) : self_(self) {}

  bool Several() const { return leaves_.size() > 1; }
  const std::vector<RegionId>& leaves() const { return leaves_; }  // in order of place
  Time leaves_since() const { return leaves_since_; }
  RegionId own() const { return own_; }
  Time own_since() const { return own_since_; }  // of this node being in it; zero: from the start
  bool Has(RegionId region) const;
  // 0, which is no region where there are several, when nobody present is near the node.
  RegionId Of(const MemberTable& members, NodeId node) const;
  // The members of this node's region.
  const MemberTable& Here(const MemberTable& members) const { return Several() ? here_ : members; }
  Place PlaceOf(const MemberTable& members, const Member& member) const;

  // To be told of every member, before the rest is asked. True when it claims otherwise than before: a place, a
  // region or a role.
  bool Note(const MemberTable& members, const std::optional<Member>& before, const Member& after);

  // Whether Divide() may find other regions than before. Said once.
  bool IsToBeDivided() { return std::exchange(divide_, false); }
  // True when the regions are others now; then Home() may be another, and is to be entered.
  bool Divide(Time now, const MemberTable& members, std::size_t present, std::size_t region_max);
  RegionId Home(const MemberTable& members) const;
  void Enter(Time now, RegionId region);
  // True when Here() was made anew.
  bool Gather(const MemberTable& members);

  // The controller of the first region, which divides among all: it is no role of its own. `controller`: of this
  // region. Zero: nobody claims it at the moment.
  NodeId FindRegionLeader(const MemberTable& members, NodeId controller);

 private:
  void NotePlace(const MemberTable& members, const Member& member);
  NodeId FirstController(const MemberTable& members) const;

  const NodeId self_;
  std::vector<Place> places_;  // of members, by their slots
  std::vector<RegionId> leaves_{0};
  Time leaves_since_{};
  RegionId own_ = 0;
  Time own_since_{};
  MemberTable here_;    // while there are several
  bool divide_ = true;  // who is present, where, and what they claim
  bool gather_ = true;  // a member of our region
  NodeId first_controller_;
  bool look_first_ = true;  // for that one
};

}  // namespace hs
