// What mirrors are still doing on their way to the steady state. A copy that waits for an absent box or a person is steady.
#pragma once

#include <string>
#include <vector>

#include "core/model/report.h"

namespace hs {

// At most one line for each mirror. The lines hold no amounts, since each change of them is told to all boxes.
std::vector<std::string> MirrorsPending(const std::vector<MirrorOrder>& orders, const MemberTable& members,
                                        const NodeReports& reports);

}  // namespace hs
