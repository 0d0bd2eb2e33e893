#include "core/engines/life_cycle_member.h"

#include <algorithm>

#include "core/engines/life_cycle.h"

namespace hs {
namespace {

bool IsGivenUp(NodeId self, const std::vector<Roster>& rosters, HeldSeat held) {
  const Roster* open = OpenRoster(rosters);
  if (open != nullptr && open->generation > held.generation) return true;
  const auto own = std::ranges::find(rosters, held.generation, &Roster::generation);
  if (own == rosters.end()) {
    // Its note was deleted when a later generation opened, and that one has ended too.
    return std::ranges::any_of(rosters, [&](const Roster& later) {
      return later.generation > held.generation && later.phase >= RosterPhase::kEnding;
    });
  }
  if (own->phase >= RosterPhase::kEnding) return true;
  const Seat* seat = SeatOf(*own, self);
  return (seat == nullptr || seat->number != held.number) && held.number <= own->number_last;
}

}  // namespace

MemberDuty DutyOf(NodeId self, const std::vector<Roster>& rosters, HeldSeat held) {
  using Kind = MemberDuty::Kind;
  if (held.generation != 0) return {IsGivenUp(self, rosters, held) ? Kind::kErase : Kind::kRun, held};
  const Roster* live = LiveRoster(rosters);
  const Seat* seat = live == nullptr ? nullptr : SeatOf(*live, self);
  if (seat == nullptr) return {};
  const Kind kind = live->phase == RosterPhase::kSeeding ? Kind::kFound
                    : seat->votes                        ? Kind::kLost
                                                         : Kind::kJoin;
  return {kind, {live->generation, seat->number}};
}

}  // namespace hs
