#include "wire/compose/command_words.h"

#include <fmt/core.h>

#include <utility>

namespace hs::compose {
namespace {

bool IsAmong(char c, std::string_view set) { return set.find(c) != std::string_view::npos; }

char Unescaped(char c) {
  if (c == 'n') return '\n';
  return c == 't' ? '\t' : c;
}

// The length of the `...` or the (...) of a $(...) at the start of `text`; 0: there is none, or it is not closed.
std::size_t SubstitutionSize(std::string_view text, std::string_view word) {
  if (text[0] != '`' && !(text[0] == '(' && word.ends_with('$'))) return 0;
  const char closing = text[0] == '`' ? '`' : ')';
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == closing) return i + 1;
    if (text[i] == '(' && closing == ')') return 0;
    if (text[i] == '\\') ++i;
  }
  return 0;
}

}  // namespace

Result<CommandWords> SplitCommand(std::string_view text) {
  CommandWords command;
  std::string word;
  bool in_word = false;
  char quote = 0;
  for (std::size_t i = 0; i < text.size() && command.ended_at == 0; ++i) {
    const char c = text[i];
    if (quote == 0 && IsAmong(c, " \t\r\n")) {
      if (std::exchange(in_word, false)) command.words.push_back(std::exchange(word, {}));
      continue;
    }
    if (quote == 0 && IsAmong(c, ";&|<>")) {
      command.ended_at = c;
      // The 2 of 2>file belongs to the redirection.
      if (c == '>' && !word.empty() && IsAmong(word[0], "0123456789")) in_word = false;
      continue;
    }
    in_word = true;
    if (c == '\\' && quote != '\'') {
      if (++i == text.size()) return BadInput("ends with a backslash");
      word += Unescaped(text[i]);
    } else if (quote == 0 ? IsAmong(c, "'\"") : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else if (const std::size_t size = quote == 0 ? SubstitutionSize(text.substr(i), word) : 0; size > 0) {
      word += text.substr(i, size);
      i += size - 1;
    } else {
      word += c;
    }
  }
  if (quote != 0) return BadInput(fmt::format("a quote {} is not closed", quote));
  if (in_word) command.words.push_back(std::move(word));
  return command;
}

}  // namespace hs::compose
