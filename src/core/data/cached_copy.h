// When a copy that a box keeps only because it read it becomes one of the object's own copies. Pure.
#pragma once

#include <algorithm>
#include <vector>

#include "core/data/repair.h"

namespace hs {

// A holder keeps its cached copy for good, since it may be the last one and no other box would give it one.
// `holders`: the boxes that should have the object. `answers`: of those other than `self`.
inline bool KeepsCachedCopy(const ObjectRecord& record, const std::vector<NodeId>& holders, NodeId self,
                            const std::vector<HolderAnswer>& answers) {
  const auto may_be_newer = [&](const HolderAnswer& answer) {
    return !answer.answered || (answer.record && Replaces(*answer.record, record));
  };
  return std::ranges::count(holders, self) > 0 && std::ranges::none_of(answers, may_be_newer);
}

}  // namespace hs
