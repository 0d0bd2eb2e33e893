// What one box does about its member of a governed engine, given the member lists. Pure functions.
#pragma once

#include <cstdint>
#include <vector>

#include "core/model/engine.h"

namespace hs {

// The member whose data a box has. Zeros: none.
struct HeldMember {
  std::uint64_t generation = 0;
  std::uint32_t number = 0;
  friend bool operator==(const HeldMember&, const HeldMember&) = default;
};

struct MemberDuty {
  enum class Kind : std::uint8_t {
    kNone,
    kFound,  // start without data, together with the other members of the member list
    kJoin,   // start without data, and get it from the members that run
    kRun,    // keep it running on the data that is here
    kErase,  // stop it, and erase its data; then ask again
    kLost,   // its member votes and its data is gone: an exclusive engine must not start it again
  };
  Kind kind = Kind::kNone;
  HeldMember member;
  friend bool operator==(const MemberDuty&, const MemberDuty&) = default;
};

// Data is erased only on a member list that says so. A member list that is missing or older than the member erases nothing.
MemberDuty DutyOf(NodeId self, const std::vector<MemberList>& member_lists, HeldMember held);

}  // namespace hs
