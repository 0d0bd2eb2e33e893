// The data programs of the simulated boxes: their disks and requests. All decisions are those of core/data.
//
// A request takes no virtual time. It reaches the boxes that its own box takes for present and that the network lets it
// reach. A write whose answer is lost may be synced later, and is dropped if its box stops before that.
// What a box states about its objects reaches all boxes at once: the real one waits for that before it stores.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/data/holdings_tracker.h"
#include "core/data/look.h"
#include "sim/data/object_checker.h"
#include "sim/world.h"

namespace hs::sim {

class ObjectBoxes {
 public:
  ObjectBoxes(World& world, Prng prng, ObjectCounts& counts)
      : world_(world), prng_(prng), counts_(counts), checker_(disks_, counts) {}

  // Brings the disks up to date with the faults. To be called before the requests of a moment.
  void Sync();
  // From a box whose agent runs. `loss`: the share of boxes whose answers are lost.
  ObjectCall Begin(HostIndex host, double loss);

  // `first`: the first put of this version's `major` wins.
  bool Put(const ObjectCall& call, ObjectRecord record, bool first = false);
  bool Remove(const ObjectCall& call, const std::string& name);
  void Read(const ObjectCall& call, const std::string& name);
  // Without removals. Nothing: the list is not whole.
  std::optional<std::vector<ObjectRecord>> List(const ObjectCall& call, const std::string& prefix);
  void Repair(const ObjectCall& call);

  ObjectChecker& checker() { return checker_; }

 private:
  struct Unsynced {
    HostIndex host = 0;
    std::uint32_t life = 0;
    Time until;
    ObjectRecord record;
  };
  struct Placed {
    std::uint32_t copies = 0;
    std::optional<ObjectRecord> better;
  };

  DataWorld ViewOf(const Host& host) const;
  void Publish(NodeId box);
  // False: refused, or not answered.
  bool Store(const ObjectCall& call, NodeId box, const ObjectRecord& record,
             std::optional<ObjectRecord>& better);
  std::optional<ObjectRecord> Keep(NodeId box, const ObjectRecord& record);
  Placed Place(const ObjectCall& call, const ObjectRecord& record);
  Records Ask(const ObjectCall& call, const std::vector<NodeId>& boxes, const std::string& prefix, bool exact,
              std::set<NodeId>& unheard) const;
  Records Look(const ObjectCall& call, const std::string& name, bool everywhere,
               std::set<NodeId>& unheard) const;
  NameLister Lister(const ObjectCall& call) const;

  World& world_;
  Prng prng_;
  ObjectCounts& counts_;
  ObjectDisks disks_;
  std::map<NodeId, HoldingsTracker> trackers_;
  Documents notes_;  // of the trackers, with the keys of their boxes
  std::vector<Unsynced> unsynced_;
  ObjectChecker checker_;
  std::uint64_t clock_us_ = 0;
};

}  // namespace hs::sim
