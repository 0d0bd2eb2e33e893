// When this node's door gets another table, and which it has.
//
// News comes in bursts: a table waits 5 to 25 ms for more, the longer the more members there are.
#pragma once

#include <memory>
#include <set>
#include <vector>

#include "base/time.h"
#include "core/model/door.h"
#include "core/worker/sight.h"

namespace hs {

class DoorKeeper {
 public:
  // Something changed that the table is made of.
  void Soon(Time now, std::size_t members_present);
  // Too little is known to build one before then.
  void Wait(Time until) { due_at_ = until; }

  // A table that was just built. It comes back when it is another than the one in force.
  std::shared_ptr<const DoorTable> Take(Time now, DoorTable table);

  bool told() const { return told_; }
  const DoorTable& table() const { return *table_; }
  Time NextDeadline() const { return due_at_; }

 private:
  std::shared_ptr<const DoorTable> table_ = std::make_shared<DoorTable>();
  bool told_ = false;
  Time due_at_ = kNever;
  Time built_at_{};
};

// Peers reach a service before it is healthy, and a client with the database's image is one. So a service whose volume is
// being filled from a dump has no peers. Members of a database's cluster keep theirs, as they start only together.
void HideFillingServices(const Documents& documents, const std::vector<DesiredService>& wanted,
                         std::vector<DoorService>& services);

// The table for what is seen now. `removed`: members whose requests are refused.
DoorTable DoorTableOf(const Sight& sight, const std::set<NodeId>& removed);

// The other boxes that a door with this table sends requests to; sorted.
std::vector<NodeId> BoxesBehind(const DoorTable& table);

}  // namespace hs
