// Tells overload from a bad version. Clients leave and wait in both cases, and both fill the door's queue.
// But overloaded replicas still finish many requests, and a version that is slow or hangs finishes few.
#pragma once

#include <initializer_list>

#include "core/model/answer_table.h"

namespace hs {

// Returns whether requests queued at most replicas of these versions in the last 3 s, while the versions
// served more than half of `former_per_minute`. A request counts as served even if its client has left.
bool IsOverloaded(const AnswerTable& answers, Time now, std::initializer_list<SpecHash> versions,
                  double former_per_minute);

}  // namespace hs
