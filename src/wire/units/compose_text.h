// Texts as a compose file has them.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace hs {

// In a text that is otherwise taken as it is: a dollar that begins a variable of the shell or .env. No text in
// UTF-8 has this byte.
inline constexpr char kFromShell = '\xff';

// In quotes unless it is a plain word. `$` would begin a variable of the compose file.
std::string Quoted(std::string_view text);
// The same for a key, in which no variable begins.
std::string QuotedKey(std::string_view text);
// [sh, -c, "a b"]
std::string QuotedList(const std::vector<std::string>& texts);
// As lines below a key of this depth, which a person can read; in quotes where YAML has no such form for it.
std::string QuotedText(std::string_view text, std::size_t depth);

// One line with its end, whatever the text holds.
std::string Comment(std::size_t depth, std::string_view text);

// 512m, or 1000b where it is no whole number of those.
std::string SizeText(long long bytes);

}  // namespace hs
