// Keeps the statement of one box about its objects (holdings.h) true while objects arrive and repair looks at them.
//
// Invariants:
//  1. statement() covers every object that Storing() was told of, until a later look has counted it.
//  2. A look that could not count the copies of some object strengthens nothing that depends on other boxes.
// Pure. The caller publishes statement().
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/data/holders.h"
#include "core/data/repair.h"
#include "core/data/world.h"

namespace hs {

// The boxes that have this version by their answers, with this one. 0: a holder is silent, or has a newer version.
std::uint32_t CopiesSeen(const ObjectRecord& record, const std::vector<NodeId>& ranking, NodeId self,
                         const std::vector<HolderAnswer>& answers);

class HoldingsTracker {
 public:
  // To be called before a copy is stored, and again after it. True: the statement became weaker.
  bool Storing(const DataWorld& world, const ObjectRecord& record);

  // A look at all objects of the box. One that is not ended changes nothing. True: the statement became weaker.
  bool BeginLook(const DataWorld& world);
  // `copies`: as CopiesSeen, with those that were given since.
  void Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies);
  void EndLook(const DataWorld& world);
  // The last look found an object with fewer copies than the boxes could hold.
  bool AwaitsCopies() const { return awaits_copies_; }

  // Nothing: no look has ended and nothing was stored since the program started.
  const std::optional<Holdings>& statement() const { return statement_; }

 private:
  Holdings Known(const DataWorld& world) const;

  std::optional<Holdings> statement_;
  Holdings counted_;  // by the look under way
  Holdings stored_;   // since it began
  bool uncounted_ = false;
  bool awaits_copies_ = false;
};

// What the cluster's documents say of this box; no objects where they say nothing.
Holdings PublishedHoldings(const DataWorld& world);

}  // namespace hs
