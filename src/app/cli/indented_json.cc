#include "app/cli/indented_json.h"

#include <unistd.h>

namespace hs {

std::string IndentedJson(std::string_view text) {
  std::string out;
  std::size_t depth = 0;
  bool in_string = false, escaped = false, opened = false;
  const auto new_line = [&] { out.append("\n").append(2 * depth, ' '); };
  for (const char c : text) {
    if (in_string) {
      out += c;
      in_string = escaped || c != '"';
      escaped = !escaped && c == '\\';
      continue;
    }
    if (c == ' ' || c == '\n' || c == '\t' || c == '\r') continue;
    const bool closes = c == '}' || c == ']';
    if (closes && depth > 0) --depth;
    if (opened != closes) new_line();  // both: {} and [] stay on one line
    out += c;
    in_string = c == '"';
    opened = c == '{' || c == '[';
    if (opened) ++depth;
    if (c == ',') new_line();
    if (c == ':') out += ' ';
  }
  return out;
}

std::string IndentedOnTerminal(std::string text) {
  if (::isatty(STDOUT_FILENO) == 0) return text;
  return IndentedJson(text);
}

}  // namespace hs
