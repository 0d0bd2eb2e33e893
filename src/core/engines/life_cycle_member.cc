#include "core/engines/life_cycle_member.h"

#include <algorithm>

#include "core/engines/life_cycle.h"

namespace hs {
namespace {

bool IsGivenUp(NodeId self, const std::vector<MemberList>& member_lists, HeldMember held) {
  const MemberList* open = OpenMemberList(member_lists);
  if (open != nullptr && open->generation > held.generation) return true;
  const auto own = std::ranges::find(member_lists, held.generation, &MemberList::generation);
  if (own == member_lists.end()) {
    // Its note was deleted when a later generation opened, and that one has ended too.
    return std::ranges::any_of(member_lists, [&](const MemberList& later) {
      return later.generation > held.generation && later.phase >= MemberListPhase::kEnding;
    });
  }
  if (own->phase >= MemberListPhase::kEnding) return true;
  const EngineMember* member = MemberOn(*own, self);
  return (member == nullptr || member->number != held.number) && held.number <= own->number_last;
}

}  // namespace

MemberDuty DutyOf(NodeId self, const std::vector<MemberList>& member_lists, HeldMember held) {
  using Kind = MemberDuty::Kind;
  if (held.generation != 0) return {IsGivenUp(self, member_lists, held) ? Kind::kErase : Kind::kRun, held};
  const MemberList* live = LiveMemberList(member_lists);
  const EngineMember* member = live == nullptr ? nullptr : MemberOn(*live, self);
  if (member == nullptr) return {};
  const Kind kind = live->phase == MemberListPhase::kBootstrapping ? Kind::kFound
                    : member->votes                                ? Kind::kLost
                                                                   : Kind::kJoin;
  return {kind, {live->generation, member->number}};
}

}  // namespace hs
