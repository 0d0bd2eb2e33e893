// Which inputs of a job are lines of text: the file of --lines, and objects that --split may cut.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs {

// Compressed or encrypted data of this size has a zero byte, with a probability of 1 - 10^-111.
inline constexpr std::size_t kTextSampleBytes = 64 * 1024;

// What a file that begins with `head` is, if a newline byte does not end a record there: "gzip data", "UTF-16 text",
// "binary data". Empty: it is lines of text.
std::string_view NonTextKind(std::string_view head);

// Without line ends and without a UTF-8 byte order mark. Each line ends with LF, CR LF or CR.
// kFixInput: it is not text, and the message says what it is.
Result<std::vector<std::string>> TextLines(std::string_view text);

}  // namespace hs
