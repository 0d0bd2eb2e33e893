// Splitting, trimming, letter case and numbers in text. Nothing here depends on the locale.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hs {

inline constexpr std::string_view kWhitespace = " \t\r\n";

// Without any of `blanks` at either end.
std::string_view Trim(std::string_view text, std::string_view blanks = kWhitespace);

// Only ASCII letters change.
std::string Lower(std::string_view text);
std::string Upper(std::string_view text);

// "1 replica", "2 replicas"
std::string Plural(std::size_t count, const char* noun);

// Every part, also empty ones: n separators give n + 1 parts.
std::vector<std::string_view> Split(std::string_view text, char separator);
// The parts without `blanks` at their ends. Empty parts are left out.
std::vector<std::string> SplitList(std::string_view text, char separator,
                                   std::string_view blanks = kWhitespace);

// Removes and returns what stands before the first `separator`, which is removed too. Without one it takes all.
std::string_view TakeUpTo(std::string_view& text, char separator);
// Removes leading `blanks`, then removes and returns what stands before the next one. Empty: no word is left.
std::string_view TakeWord(std::string_view& text, std::string_view blanks = kWhitespace);

// False unless all of `text` is a number that fits the type: no blanks, no plus sign, no 0x.
template <typename Integer>
bool ReadInteger(std::string_view text, Integer& number, int base = 10) {
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), number, base);
  return failure == std::errc() && end == text.data() + text.size();
}
template <typename Integer>
std::optional<Integer> ParseInteger(std::string_view text, int base = 10) {
  Integer number{};
  return ReadInteger(text, number, base) ? std::optional(number) : std::nullopt;
}

}  // namespace hs
