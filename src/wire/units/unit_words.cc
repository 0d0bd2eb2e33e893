#include "wire/units/unit_words.h"

#include <algorithm>
#include <charconv>

#include "base/to_utf8.h"
#include "wire/names.h"
#include "wire/units/compose_text.h"

namespace hs {
namespace {

// `rest` begins behind a backslash. An unknown escape stays as it is.
std::string TakeEscape(std::string_view& rest) {
  constexpr std::string_view kLetters = "abfnrtv\\\"'s;", kMeant = "\a\b\f\n\r\t\v\\\"' ;";
  if (rest.empty()) return "\\";
  const char first = rest[0];
  if (const std::size_t letter = kLetters.find(first); letter != kLetters.npos) {
    rest.remove_prefix(1);
    return {kMeant[letter]};
  }
  const bool octal = first != 'x' && first != 'u';
  const std::size_t size = first == 'u' ? 5 : 3;
  unsigned code = 0;
  const char* const end = rest.data() + std::min(size, rest.size());
  const bool whole = rest.size() >= size &&
                     std::from_chars(rest.data() + (octal ? 0 : 1), end, code, octal ? 8 : 16).ptr == end;
  if (!whole || code == 0 || (first != 'u' && code >= static_cast<unsigned char>(kFromShell))) {
    rest.remove_prefix(1);
    return {'\\', first};
  }
  rest.remove_prefix(size);
  if (first != 'u') return {static_cast<char>(code)};
  return ToUtf8(std::string{'\xfe', '\xff', static_cast<char>(code >> 8), static_cast<char>(code & 0xff)})
      .value_or("");
}

bool IsShellName(std::string_view text) { return IsWord(text, "_", 256) && (text[0] < '0' || text[0] > '9'); }

std::string ShellText(std::string_view text) {
  if (IsWord(text, "_./:=,+@%-", text.size())) return std::string(text);
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

// $NAME as a word of its own is split at blanks, ${NAME} is not, and $$ is a dollar. Any other dollar is text.
std::string ShellWord(std::string_view word, UnitCommand& command) {
  if (command.prefixes.contains(':')) return ShellText(word);
  if (word.starts_with('$') && IsShellName(word.substr(1))) {
    command.has_variables = true;
    return std::string(word);
  }
  std::string made, text;
  while (!word.empty()) {
    const std::string_view name = word.starts_with("${") ? word.substr(2, word.find('}') - 2) : "";
    if (name.size() + 2 < word.size() && IsShellName(name)) {
      made.append(text.empty() ? "" : ShellText(text)).append("\"${").append(name).append("}\"");
      text.clear();
      command.has_variables = true;
      word.remove_prefix(name.size() + 3);
    } else {
      text += word[0];
      word.remove_prefix(word.starts_with("$$") ? 2 : 1);
    }
  }
  return text.empty() && !made.empty() ? made : made + ShellText(text);
}

// Up to the end of its line; quotes may hold several lines.
std::string TakeFileValue(std::string_view& rest) {
  std::string value;
  std::size_t kept = 0;  // blanks at the end do not count
  bool plain = false;    // behind the first other character, quotes are text
  char quote = 0;
  for (; !rest.empty() && (quote != 0 || rest[0] != '\n'); rest.remove_prefix(1)) {
    const char c = rest[0];
    if (quote != 0 ? c == quote : !plain && (c == '"' || c == '\'')) {
      quote = quote == 0 ? c : '\0';
    } else if (c == '\\' && quote != '\'' && rest.size() > 1) {
      rest.remove_prefix(1);
      if (quote == '"' && !std::string_view("\"\\`$\n").contains(rest[0])) value += c;
      if (rest[0] != '\n') value += rest[0];
      plain |= quote == 0;
    } else if (quote == 0 && (c == ' ' || c == '\t' || c == '\r')) {
      if (plain) value += c;
      continue;
    } else {
      value += c;
      plain |= quote == 0;
    }
    kept = value.size();
  }
  return value.substr(0, kept);
}

}  // namespace

std::vector<UnitWord> WordsOfSetting(std::string_view value) {
  std::vector<UnitWord> words;
  for (std::size_t gap = 0; (gap = value.find_first_not_of(" \t")) != value.npos;) {
    UnitWord& word = words.emplace_back();
    word.gap = value.substr(0, gap);
    value.remove_prefix(gap);
    word.ends_command = value.substr(0, value.find_first_of(" \t")) == ";";
    for (char quote = 0; !value.empty() && (quote != 0 || (value[0] != ' ' && value[0] != '\t'));) {
      const char c = value[0];
      value.remove_prefix(1);
      if (c == '\\') {
        word.text += TakeEscape(value);
      } else if (quote != 0 ? c == quote : c == '"' || c == '\'') {
        quote = quote == 0 ? c : '\0';
      } else {
        word.text += c;
      }
    }
  }
  return words;
}

std::vector<UnitCommand> CommandsOfSetting(std::string_view value) {
  std::vector<UnitCommand> commands;
  std::size_t count = 0;  // of the words of the last command
  for (const UnitWord& word : WordsOfSetting(value)) {
    if (word.ends_command) {
      count = 0;
    } else if (count++ == 0) {
      const std::size_t begin = std::min(word.text.find_first_not_of("-@:+!|"), word.text.size());
      UnitCommand& command = commands.emplace_back();
      command.prefixes = word.text.substr(0, begin);
      command.text = ShellWord(std::string_view(word.text).substr(begin), command);
    } else if (UnitCommand& command = commands.back(); count != 2 || !command.prefixes.contains('@')) {
      command.text += word.gap + ShellWord(word.text, command);
    }
  }
  return commands;
}

std::map<std::string, std::string> VariablesOfFile(std::string_view text) {
  std::map<std::string, std::string> variables;
  for (std::size_t begin = 0; (begin = text.find_first_not_of(" \t\r\n")) != text.npos;) {
    text.remove_prefix(begin);
    const std::size_t end =
        std::min(text.find_first_of(text[0] == '#' || text[0] == ';' ? "\n" : "=\n"), text.size());
    const std::string_view name = text.substr(0, text.substr(0, end).find_last_not_of(" \t") + 1);
    text.remove_prefix(end);
    if (!text.starts_with('=')) continue;
    text.remove_prefix(1);
    std::string value = TakeFileValue(text);
    if (IsShellName(name)) variables[std::string(name)] = std::move(value);
  }
  return variables;
}

}  // namespace hs
