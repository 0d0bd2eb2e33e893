// Bytes as text: hexadecimal digits, base64, percent-encoding and a word for the shell.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace hs {

std::string HexOf(std::string_view bytes);

// With padding (RFC 4648 section 4).
std::string Base64Of(std::string_view bytes);
// Reads up to the padding, which may be missing. Nothing: another character stands before it.
std::optional<std::string> ParseBase64(std::string_view text);

// Letters, digits and `plain` stay (RFC 3986 section 2.1).
std::string PercentEncoded(std::string_view text, std::string_view plain = "-._~");
// Nothing: a % lacks its two digits. In a query a plus is a blank.
std::optional<std::string> PercentDecoded(std::string_view text, bool query = false);

// In single quotes, for a POSIX shell.
std::string QuotedForShell(std::string_view text);

}  // namespace hs
