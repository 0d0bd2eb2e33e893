// The text of a compose file -> its YAML tree, with errors in plain words. Internal to compose/.
//
// What editors, web pages and chat programs do to a file is found here: tabs, no-break spaces, Markdown fences, curly
// quotes. A parser stumbles over them some lines later, over something else.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "wire/compose/yaml_tree.h"

namespace hs::compose {

// What looks right in a line and is not.
struct Suspect {
  int line = 0;
  int column = 0;
  std::string_view what;  // and what to do about it
  bool anywhere = true;   // false: only a fault in this very line is its doing, since it may also be meant

  std::string Message(std::string_view file_name) const;
};

std::vector<Suspect> FindSuspects(std::string_view text);

// A tree for each YAML document; at least one. An error has the form FILE:LINE:COLUMN: what.
Result<std::vector<YamlPtr>> ParseText(std::string_view text, std::string_view file_name, int file);

}  // namespace hs::compose
