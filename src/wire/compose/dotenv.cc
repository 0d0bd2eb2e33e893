#include "wire/compose/dotenv.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "wire/compose/scalars.h"
#include "wire/names.h"

namespace hs::compose {
namespace {

// Unicode's white space. The first kInlineBlanks may stand around a name and before a value.
constexpr std::string_view kWhiteSpace[] = {
    " ",      "\t",     "\r",     "\v",     "\f",     "\xC2\x85", "\u00a0", "\n",     "\u1680",
    "\u2000", "\u2001", "\u2002", "\u2003", "\u2004", "\u2005",   "\u2006", "\u2007", "\u2008",
    "\u2009", "\u200a", "\u2028", "\u2029", "\u202f", "\u205f",   "\u3000"};
constexpr std::size_t kInlineBlanks = 7;
constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

std::string_view SkipSpace(std::string_view text, std::size_t kinds = std::size(kWhiteSpace)) {
  const auto spaces = std::span(kWhiteSpace).first(kinds);
  while (true) {
    const auto found = std::ranges::find_if(spaces, [&](auto space) { return text.starts_with(space); });
    if (found == spaces.end()) return text;
    text.remove_prefix(found->size());
  }
}

std::string_view TrimEnd(std::string_view text) {
  while (true) {
    const auto* found = std::ranges::find_if(kWhiteSpace, [&](auto space) { return text.ends_with(space); });
    if (found == std::end(kWhiteSpace)) return text;
    text.remove_suffix(found->size());
  }
}

// Letters of any script, digits and `_.-[]`. What pasting leaves behind is no letter: a byte order mark, a no-break
// space, curly quotes (U+2000 to U+203F).
bool IsDotenvName(std::string_view name) {
  const auto fits = [](char c) { return (c & 0x80) != 0 || IsWord({&c, 1}, "_.-[]", 1); };
  const auto has = [&](std::string_view part) { return name.find(part) != std::string_view::npos; };
  return IsVariableName(name) && std::ranges::all_of(name, fits) && !has(kByteOrderMark) && !has("\u00a0") &&
         !has("\xE2\x80");
}

// `text` begins behind `\0`; removes up to three digits. Three octal ones up to 377 are that code point. Any others
// stay behind the backslash.
std::string TakeOctal(std::string_view& text) {
  const std::string_view digits =
      text.substr(0, text.substr(0, 3).find_first_not_of("0123456789")).substr(0, 3);
  text.remove_prefix(digits.size());
  if (digits.size() < 3 || digits[0] > '3' || digits.find_first_of("89") != std::string_view::npos)
    return fmt::format("\\{}", digits);
  const int code = (digits[0] - '0') * 64 + (digits[1] - '0') * 8 + (digits[2] - '0');
  if (code < 0x80) return {static_cast<char>(code)};
  return {static_cast<char>(0xC0 | (code >> 6)), static_cast<char>(0x80 | (code & 0x3F))};
}

// The escapes of a value in double quotes. `\$` becomes `$$`, since variables are filled in afterwards.
std::string WithEscapesResolved(std::string_view text) {
  constexpr std::string_view kLetters = "abfnrtv\"\\";
  constexpr std::string_view kMeanings = "\a\b\f\n\r\t\v\"\\";
  std::string out;
  while (!text.empty()) {
    const char c = text[0];
    text.remove_prefix(1);
    const char next = c == '\\' && !text.empty() ? text[0] : ' ';
    const std::size_t letter = kLetters.find(next);
    if (letter == std::string_view::npos && next != '$' && next != '0') {
      out += c;
      continue;
    }
    text.remove_prefix(1);
    if (next == '$') {
      out += "$$";
    } else if (next == '0') {
      out += TakeOctal(text);
    } else {
      out += kMeanings[letter];
    }
  }
  return out;
}

class Dotenv {
 public:
  Dotenv(std::string_view text, const std::map<std::string, std::string>& outer, DotenvOptions options)
      : rest_(text), counted_(text.data()), outer_(outer), visible_(outer), options_(std::move(options)) {
    visible_.insert(options_.earlier.begin(), options_.earlier.end());
  }

  Result<std::map<std::string, std::string>> Read() {
    if (rest_.starts_with("\xFF\xFE") || rest_.starts_with("\xFE\xFF"))
      return Wrong("the file is UTF-16; save it as UTF-8");
    if (rest_.starts_with(kByteOrderMark)) rest_.remove_prefix(kByteOrderMark.size());
    for (rest_ = SkipSpace(rest_); !rest_.empty(); rest_ = SkipSpace(rest_)) {
      line_ += std::count(counted_, rest_.data(), '\n');
      counted_ = rest_.data();
      if (rest_[0] == '#') {
        TakeLine();
      } else if (auto taken = options_.raw ? RawAssignment() : Assignment(); !taken) {
        return std::unexpected(taken.error());
      }
    }
    return std::move(options_.earlier);
  }

 private:
  std::string_view TakeLine() {
    const std::string_view line = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(line.size());
    return line;
  }

  std::unexpected<Error> Wrong(std::string_view why) const {
    return BadInput(fmt::format("{}: {}", line_, why));
  }

  void Warn(std::string_view what) const {
    if (options_.warnings != nullptr && options_.warnings->size() < kWarningsMax)
      options_.warnings->push_back(fmt::format("{}: {}", line_, what));
  }

  // All variables that are not set share one line.
  void WarnOfUnset(const std::string& name, const std::string& variable) {
    std::vector<std::string>* const warnings = options_.warnings;
    if (warnings == nullptr || !unset_.insert(variable).second) return;
    if (unset_.size() == 1) {
      unset_warning_ = warnings->size();
      return Warn(
          fmt::format("{}: the variable {} is not set; an empty string is used. Write $$ for a dollar sign",
                      name, variable));
    }
    if (unset_warning_ >= warnings->size()) return;
    std::string& line = (*warnings)[unset_warning_];
    if (unset_.size() > 2) line.pop_back();
    line += fmt::format("{}{})", unset_.size() == 2 ? " (also " : ", ", variable);
  }

  std::unexpected<Error> NoAssignment(std::string_view text) const {
    return Wrong(
        fmt::format("\"{}\" is not NAME=VALUE", CleanText(TrimEnd(text.substr(0, text.find('\n'))), 40)));
  }

  Result<void> RawAssignment() {
    std::string_view line = TakeLine();
    if (line.ends_with('\r')) line.remove_suffix(1);
    const std::string name(line.substr(0, line.find('=')));
    if (!IsVariableName(name) || name.find_first_of(" \t") != std::string::npos) return NoAssignment(line);
    if (name.size() == line.size()) return Inherit(name);
    return Keep(name, std::string(line.substr(name.size() + 1)));
  }

  Result<void> Assignment() {
    const std::string_view statement = rest_;
    if (rest_.starts_with("export") && rest_.substr(6, 1).find_first_of(" \t\r\n") == 0)
      rest_ = SkipSpace(rest_.substr(6), kInlineBlanks);
    if (rest_.starts_with('\n')) return {};
    const std::size_t end = std::min(rest_.find_first_of("=:\n"), rest_.size());
    const std::string name(TrimEnd(rest_.substr(0, end)));
    if (!name.empty() && !IsDotenvName(name)) return NoAssignment(statement);
    if (name.empty() && !rest_.empty()) Warn("a value without a name is left out");
    rest_.remove_prefix(end);
    if (rest_.empty() || rest_[0] == '\n') return Inherit(name);
    rest_ = SkipSpace(rest_.substr(1), kInlineBlanks);
    if (rest_.starts_with('"') || rest_.starts_with('\'')) return Quoted(name);
    const std::string_view line = TakeLine();
    return FillAndKeep(name, TrimEnd(line.substr(0, line.find(" #"))));
  }

  // What follows the closing quote is the next statement.
  Result<void> Quoted(const std::string& name) {
    const char quote = rest_[0];
    std::string value;
    std::size_t i = 1;
    for (; i < rest_.size() && rest_[i] != quote; ++i) {
      const bool escapes = rest_[i] == '\\' && i + 1 < rest_.size();
      if (escapes && rest_[++i] != quote) value += '\\';
      value += rest_[i];
    }
    if (i >= rest_.size()) return Wrong(fmt::format("the quote {} of {} is not closed", quote, name));
    rest_.remove_prefix(i + 1);
    return quote == '"' ? FillAndKeep(name, WithEscapesResolved(value)) : Keep(name, std::move(value));
  }

  Result<void> Inherit(const std::string& name) {
    const auto found = outer_.find(name);
    return found == outer_.end() ? Result<void>() : Keep(name, found->second);
  }

  Result<void> FillAndKeep(const std::string& name, std::string_view value) {
    std::vector<std::string> unset;
    auto filled = Interpolate(value, visible_, ReplicaNames::kFilled, unset);
    if (!filled) return Wrong(filled.error().message);
    for (const std::string& variable : unset) WarnOfUnset(name, CleanText(variable, 80));
    return Keep(name, std::move(*filled));
  }

  Result<void> Keep(const std::string& name, std::string value) {
    if (name.empty()) return {};
    if (!IsText(value, 1 << 20)) return Wrong(fmt::format("the value of {} is not UTF-8 text", name));
    if (!outer_.contains(name)) visible_[name] = value;
    options_.earlier[name] = std::move(value);
    return {};
  }

  static constexpr std::size_t kWarningsMax = 100;

  std::string_view rest_;
  const char* counted_;  // line_ counts the line ends before it
  std::set<std::string> unset_;
  std::size_t unset_warning_ = 0;  // its place among the warnings
  std::ptrdiff_t line_ = 1;        // where the statement at hand begins
  const std::map<std::string, std::string>& outer_;
  std::map<std::string, std::string> visible_;  // to a `$NAME`
  DotenvOptions options_;                       // `earlier` grows into the result
};

}  // namespace

Result<std::map<std::string, std::string>> ParseDotenv(std::string_view text,
                                                       const std::map<std::string, std::string>& outer,
                                                       DotenvOptions options) {
  std::string lines(text);
  if (lines.find('\n') == std::string::npos) std::ranges::replace(lines, '\r', '\n');
  return Dotenv(lines, outer, std::move(options)).Read();
}

}  // namespace hs::compose
