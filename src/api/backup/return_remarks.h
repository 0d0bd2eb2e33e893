// What `plan` and `deploy` say of services with backups that would not come back when their box is lost. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/controller/return_rule.h"
#include "core/node/view.h"

namespace hs {

// Why no box but that of their volumes may run them; empty: one may, or the cluster has one box. Room is not looked at.
std::string WhyNoOtherBox(const NodeView& view, const GroupedServices& services);

// `writes`: of the deploy. One clause each, without a full stop.
std::vector<std::string> ReturnRemarks(const NodeView& view, const Writes& writes, std::string_view stack);

// Returns a text such as "node.labels.disk == ssd".
std::string ConstraintInWords(const Constraint& need);

}  // namespace hs
