#include "app/cli/usage/literal_words.h"

#include <algorithm>
#include <utility>

namespace hs {
namespace {

constexpr char kNoListMark = '\0';  // no argument of a program can have it

void StripNoListMarks(CLI::App& verb) {
  for (CLI::Option* option : verb.get_options()) {
    option->transform([](std::string word) {
      if (word.ends_with(kNoListMark)) word.pop_back();
      return word;
    });
  }
  for (CLI::App* below : verb.get_subcommands([](CLI::App*) { return true; })) StripNoListMarks(*below);
}

}  // namespace

void ParseLiterally(CLI::App& app, std::vector<std::string> words) {
  bool marked = false;
  for (std::string& word : words) {
    if (!word.starts_with('[') || !word.ends_with(']')) continue;
    word += kNoListMark;
    marked = true;
  }
  if (marked) StripNoListMarks(app);
  std::ranges::reverse(words);  // as CLI11 takes them
  words.pop_back();
  app.parse(std::move(words));
}

}  // namespace hs
