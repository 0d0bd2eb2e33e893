// Makes a converted file one that `config` accepts, by asking the reader of compose files itself.
//
// An entry that the reader refuses becomes a comment, with the reason above it. Where a service would do something else
// without the entry, such as its schedule or its user, the whole service does. Routes of a service go together.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "wire/units/convert.h"

namespace hs {

// Begins the second line of a file that is too large for one stack, and of any other that stays refused.
inline constexpr std::string_view kStillRefused = "# `homeostat config` refuses this file: ";

// `file` has two blanks for each level, and one line for each entry of a list. Fails where no service is left.
Result<std::string> MakeAccepted(std::string file, const ConvertOptions& options);

}  // namespace hs
