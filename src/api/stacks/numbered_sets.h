// Requests that name a numbered service as a whole (core/model/numbered.h).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/routes.h"
#include "core/model/numbered.h"

namespace hs {

// Empty: no numbered service has this name.
std::vector<const DesiredService*> NumbersIn(const NodeView& view, std::string_view set);

// `word`, and the names of its numbers if it has any.
std::vector<std::string> NameAndNumbers(const NodeView& view, const std::string& word);

// The service of this name. Of a numbered one, a number that serves, or else the first. Null: there is neither.
const DesiredService* ServiceOrNumber(const NodeView& view, const std::string& word);

// `count`: none goes back to that of its file. Numbers that were stopped start again.
ApiResult ScaleNumbers(const NodeView& view, const std::string& set, std::optional<std::uint32_t> count);

}  // namespace hs
