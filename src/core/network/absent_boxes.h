// Decides which open calls wait for an unreachable box, as plain TCP would.
//
// A box that loses half of its members at once has probably lost its network. It starts replacements, but the former replicas
// serve again when the network is back. So connections to a service's only replica stay for kCallsOutlastBox, while new ones go to
// the replacement. docs/decisions/calls-wait-for-an-only-replica.md has the reasons for the exceptions.
#pragma once

#include <set>
#include <vector>

#include "base/time.h"
#include "core/model/document.h"
#include "core/model/door.h"
#include "core/model/member.h"

namespace hs {

// This covers an outage of 20 s, and the time until the boxes have found each other again.
inline constexpr Duration kCallsOutlastBox = 30s;

// Returns the unreachable boxes that are awaited. `before` is the previous result.
std::set<NodeId> FindAbsentBoxes(Time now, const MemberTable& members, const std::set<NodeId>& before);

// Returns the table for calls by name, in which such a replica on an absent box drains instead of being down.
DoorTable AwaitAbsentBoxes(DoorTable table, const std::vector<DesiredService>& services,
                           const std::set<NodeId>& absent);

}  // namespace hs
