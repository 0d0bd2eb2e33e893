// JSON for people: one value on each line, indented by two blanks.
#pragma once

#include <string>
#include <string_view>

namespace hs {

// Of valid JSON. Only white space changes, so numbers keep their spelling.
std::string IndentedJson(std::string_view text);
// Indented where the standard output is a terminal, else as it is.
std::string IndentedOnTerminal(std::string text);

}  // namespace hs
