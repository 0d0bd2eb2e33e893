// `command` and `entrypoint` of a container as one text -> words, as Docker Compose splits them. Pure.
//
// It differs from a shell: outside single quotes a backslash always goes, and \n and \t are a line end and a tab.
// `...` and $(...) stay as they are, within one word. The command ends at the first ; & | < or > outside quotes.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::compose {

struct CommandWords {
  std::vector<std::string> words;
  char ended_at = 0;  // the operator from which on the text is dropped; 0: none
};

Result<CommandWords> SplitCommand(std::string_view text);

}  // namespace hs::compose
