// One path has many spellings. These functions say which of them a door takes for the same, as map keys and as
// regular expressions over bytes. PathAsRead() (core/model/route_rules.h) is the wider reading that holds while any
// route has a rule. Pure.
#pragma once

#include <string>
#include <string_view>

namespace hs {

// Decodes the escapes that clients make by themselves: of bytes outside ASCII, and of signs such as " # $ % \.
// Letters, digits, blanks, dots and slashes stay as they are written.
std::string DecodeSigns(std::string_view path);
// Lines of a frontend that set txn.path to the same for a request.
std::string RenderDecodeSigns();

// Matches `path` with each character raw or escaped, and with ASCII letters in either case.
std::string EscapedOrNotPattern(std::string_view path);

// `read`: a result of PathAsRead(). Matches the start of decoded paths that a service may take for it: with letters
// outside ASCII in another case, in another Unicode normal form, or in Latin-1. Empty for a path in ASCII.
std::string LookAlikePattern(std::string_view read);

// A word of a configuration line that HAProxy takes literally.
std::string QuoteWord(std::string_view word);

}  // namespace hs
