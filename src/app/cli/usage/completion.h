// What may stand next on a command line, for shells: verbs, flags, and the names that the node knows. Read
// from the same definition as the command line itself, so it cannot lag behind.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "app/cli/context.h"

namespace CLI {
class App;
}

namespace hs {

struct Candidate {
  std::string word;
  std::string meaning;  // one line, for shells that show it
};

// The names at `target` of the API, in the field `key` of each row.
using AskNames = std::function<std::vector<std::string>(const std::string& target, const char* key)>;

// `words`: all after the program's name up to the cursor; the last is the one being typed. The only word
// ":files" means that the shell shall complete a path.
std::vector<Candidate> Complete(const CLI::App& root, const std::vector<std::string>& words,
                                const AskNames& ask);

void AddCompletionVerb(CLI::App& app, CliContext& context);

}  // namespace hs
