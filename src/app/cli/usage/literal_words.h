// Parses a command line with each word as it stands.
//
// CLI11 reads a word such as `[0-9]` or `[.a,.b]` as a list: it drops the brackets and splits at commas. That would change
// the arguments of a task's command, and names of objects.
#pragma once

#include <CLI/CLI.hpp>
#include <string>
#include <vector>

namespace hs {

// `words`: with the program's name first. Throws what CLI::App::parse throws. Call it once for an `app`.
void ParseLiterally(CLI::App& app, std::vector<std::string> words);

}  // namespace hs
