// Which services of this node cannot be well for now, because others that they need are away.
//
// Intuition: the health check of a web server may ask its database, and that of an etcd member a majority. A restart
// changes nothing about that. It does harm where a member of a database's cluster gives its data to one that joins: many
// checks take that for an illness.
//
// Invariants:
//  1. A pure function of what this node sees.
//  2. A service that has a running replica is not away, even if its checks fail. So two that ail do not excuse each other.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "core/model/document.h"
#include "core/model/door.h"
#include "core/worker/supervisor.h"

namespace hs {

// `needed_by` has the services with a replica here for which one of these has no running replica that was healthy since its start:
//  - a service that they depend on, unless it has run to its end or nobody wants replicas of it;
//  - a member of the same database's cluster, which they themselves are too: one that starts may copy all data first.
// `wanted` is sorted by name, as `table` is.
OthersAway WhoNeedsOthers(const Supervisor& here, const std::vector<DesiredService>& wanted,
                          const DoorTable& table);

}  // namespace hs
