#include "wire/units/compose_text.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text.h"
#include "wire/names.h"

namespace hs {
namespace {

// Some parsers of YAML end a line at these.
constexpr std::pair<std::string_view, std::string_view> kLineEnds[] = {
    {"\xc2\x85", "\\x85"}, {"\xe2\x80\xa8", "\\u2028"}, {"\xe2\x80\xa9", "\\u2029"}};

std::string WithoutLineEnds(std::string text) {
  for (const auto& [end, escape] : kLineEnds)
    for (std::size_t at = 0; (at = text.find(end, at)) != text.npos;) text.replace(at, end.size(), escape);
  return text;
}

std::string InQuotes(std::string_view text, bool has_variables) {
  std::string quoted;
  for (const char c : text) {
    if (c == '"' || c == '\\') quoted += '\\';
    if (c == '$' && has_variables) quoted += '$';
    if (c == kFromShell) {
      quoted += '$';
    } else if (c == '\n') {
      quoted += "\\n";
    } else if (c == '\t') {
      quoted += "\\t";
    } else if (static_cast<unsigned char>(c) < ' ' || c == '\x7f') {
      quoted += fmt::format("\\x{:02x}", c);
    } else {
      quoted += c;
    }
  }
  constexpr std::string_view kMeanMore[] = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"};
  const bool plain = IsWord(text, "_./-", 4096) && !std::string_view("-._0123456789").contains(text[0]) &&
                     std::ranges::find(kMeanMore, Lower(quoted)) == std::end(kMeanMore);
  return plain ? quoted : "\"" + WithoutLineEnds(std::move(quoted)) + "\"";
}

}  // namespace

std::string Quoted(std::string_view text) { return InQuotes(text, true); }
std::string QuotedKey(std::string_view text) { return InQuotes(text, false); }

std::string QuotedList(const std::vector<std::string>& texts) {
  std::string list;
  for (const std::string& text : texts) list += (list.empty() ? "" : ", ") + Quoted(text);
  return "[" + list + "]";
}

std::string QuotedText(std::string_view text, std::size_t depth) {
  const bool readable =
      std::ranges::none_of(text,
                           [](char c) {
                             return (static_cast<unsigned char>(c) < ' ' && c != '\n' && c != '\t') ||
                                    c == '\x7f' || c == kFromShell;
                           }) &&
      WithoutLineEnds(std::string(text)) == text;
  const std::size_t first = text.find_first_not_of('\n');
  if (!readable || first == text.npos || text.find('\n') == text.npos) return Quoted(text);
  if (text[first] == '\t' || text.find_first_not_of(" \t\n") == text.npos) return Quoted(text);
  // How much deeper the lines are has to be said where the first one begins with a space.
  std::string lines = text[first] == ' ' ? "|2" : "|";
  if (!text.ends_with('\n')) lines += '-';
  if (text.ends_with("\n\n")) lines += '+';
  while (!text.empty()) {
    const std::string_view line = TakeUpTo(text, '\n');
    lines += '\n';
    if (!line.empty()) lines.append(depth + 2, ' ');
    for (const char c : line) lines.append(c == '$' ? 2 : 1, c);
  }
  return lines;
}

std::string Comment(std::size_t depth, std::string_view text) {
  std::string line(text);
  std::ranges::replace(line, kFromShell, '$');
  std::ranges::replace_if(
      line, [](char c) { return static_cast<unsigned char>(c) < ' ' || c == '\x7f'; }, ' ');
  return fmt::format("{:{}}# {}\n", "", depth, WithoutLineEnds(CleanText(line, line.size())));
}

std::string SizeText(long long bytes) {
  return bytes % (1 << 20) == 0 ? fmt::format("{}m", bytes >> 20) : fmt::format("{}b", bytes);
}

}  // namespace hs
