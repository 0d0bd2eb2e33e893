#include "runtime/door/spellings.h"

#include <fmt/format.h>
#include <locale.h>
#include <wctype.h>

#include <algorithm>
#include <charconv>
#include <vector>

namespace hs {
namespace {

constexpr std::string_view kDecodedSigns = "\"#$%&'()*+,<>?@[\\]^`{|}";
// The same, and all bytes outside ASCII, as two hex digits.
constexpr std::string_view kDecodedHex = "[89a-f][0-9a-f]|2[2-9a-c]|3[cef]|[46]0|5[b-e]|7[b-d]";
// Characters outside ASCII that a pattern spells out; what follows them is not compared. A pattern has a size limit.
constexpr int kSpelledMax = 40;
// UTF-8: any character outside ASCII; a combining mark, or the voicing mark of a kana.
constexpr std::string_view kAnyWide = "[\xc2-\xf4][\x80-\xbf]+";
constexpr std::string_view kAnyMark = "([\xcc\xcd][\x80-\xbf]|\xe3\x82[\x99\x9a])";
constexpr std::string_view kAnyJamo = "\xe1[\x84-\x87][\x80-\xbf]";

// The byte that an escape at the start of `text` stands for; -1: there is none.
int EscapedByte(std::string_view text) {
  unsigned byte = 0;
  if (text.size() < 3 || text[0] != '%') return -1;
  return std::from_chars(text.data() + 1, text.data() + 3, byte, 16).ptr == text.data() + 3
             ? static_cast<int>(byte)
             : -1;
}

std::string LiteralPattern(char c) {
  return std::string_view(".[]{}()*+?^$|\\").find(c) == std::string_view::npos ? std::string{c}
                                                                               : std::string{'\\', c};
}

std::string EitherCase(char c) {
  const char small = static_cast<char>(c | 32);
  return small >= 'a' && small <= 'z' ? fmt::format("[{}{}]", small, static_cast<char>(small - 32))
                                      : LiteralPattern(c);
}

// A byte that begins no sequence of UTF-8 is read as Latin-1.
std::vector<char32_t> CodePointsOf(std::string_view text) {
  std::vector<char32_t> points;
  while (!text.empty()) {
    const auto first = static_cast<unsigned char>(text[0]);
    std::size_t size = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc2 ? 2 : 1;
    const auto follows = [](char c) { return (c & 0xc0) == 0x80; };
    if (size > text.size() || !std::ranges::all_of(text.substr(1, size - 1), follows)) size = 1;
    char32_t point = size == 1 ? first : first & (0x7fU >> size);
    for (const char c : text.substr(1, size - 1)) point = point << 6 | static_cast<char32_t>(c & 0x3f);
    points.push_back(point);
    text.remove_prefix(size);
  }
  return points;
}

std::string PointPattern(char32_t point) {
  if (point < 0x80) return LiteralPattern(static_cast<char>(point));
  const int more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  std::string bytes(1, static_cast<char>(0xff80U >> more | point >> 6 * more));
  for (int i = more - 1; i >= 0; --i) bytes += static_cast<char>(0x80 | (point >> 6 * i & 0x3f));
  return point > 0xff ? bytes : bytes + '|' + static_cast<char>(point);
}

// Without the C library's table of cases, any character may be the other case.
std::string CasesPattern(char32_t point) {
  static const locale_t unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", locale_t{});
  std::string pattern = PointPattern(point);
  if (unicode == locale_t{}) return fmt::format("{}|{}", pattern, kAnyWide);
  for (const wint_t other : {towupper_l(point, unicode), towlower_l(point, unicode)}) {
    if (other != point) pattern += '|' + PointPattern(other);
  }
  return pattern;
}

bool IsCombining(char32_t point) {
  return (point >= 0x300 && point < 0x370) || point == 0x3099 || point == 0x309a;
}

}  // namespace

std::string DecodeSigns(std::string_view path) {
  std::string decoded;
  while (!path.empty()) {
    const int byte = EscapedByte(path);
    const bool decodes =
        byte >= 0x80 || (byte > 0 && kDecodedSigns.find(static_cast<char>(byte)) != std::string_view::npos);
    decoded += decodes ? static_cast<char>(byte) : path[0];
    path.remove_prefix(decodes ? 3 : 1);
  }
  return decoded;
}

// Every % is escaped once more, and then set free again where it is to be decoded.
std::string RenderDecodeSigns() {
  return fmt::format(R"raw(  http-request set-var(txn.path) path
  http-request set-var(txn.path) 'path,regsub("%","%25",g),regsub("%25({})","%\1",gi),url_dec' if {{ path -m sub % }}
)raw",
                     kDecodedHex);
}

std::string EscapedOrNotPattern(std::string_view path) {
  std::string pattern;
  while (!path.empty()) {
    const int escaped = EscapedByte(path);
    const auto byte = static_cast<unsigned char>(escaped >= 0 ? escaped : path[0]);
    path.remove_prefix(escaped >= 0 ? 3 : 1);
    const char c = static_cast<char>(byte);
    if (c == '/' && escaped < 0) {
      pattern += c;
      continue;
    }
    const std::string hex = fmt::format("{:02x}", byte);
    const std::string escape = fmt::format("%{}{}", EitherCase(hex[0]), EitherCase(hex[1]));
    pattern += byte <= ' ' || byte == 127 ? escape : fmt::format("(?:{}|{})", escape, EitherCase(c));
  }
  return pattern;
}

std::string LookAlikePattern(std::string_view read) {
  while (read.ends_with('/')) read.remove_suffix(1);
  const std::vector<char32_t> points = CodePointsOf(read);
  std::string pattern = "^";
  int spelled = 0;
  for (std::size_t i = 0; i < points.size(); ++i) {
    const char32_t point = points[i];
    const bool marked = i + 1 < points.size() && IsCombining(points[i + 1]);
    if (point < 0x80 && !marked) {
      pattern += PointPattern(point);
      continue;
    }
    if (++spelled > kSpelledMax) return pattern;
    while (i + 1 < points.size() && IsCombining(points[i + 1])) ++i;
    const bool is_hangul = point >= 0xac00 && point <= 0xd7a3;
    const std::string composed = marked ? fmt::format("|{}|[\xc0-\xff]", kAnyWide) : "";
    const std::string decomposed =
        is_hangul ? fmt::format("({})+", kAnyJamo) : fmt::format("([a-z]|{}){}+", kAnyWide, kAnyMark);
    pattern +=
        fmt::format("({}|{}{})", marked ? PointPattern(point) + std::string(kAnyMark) : CasesPattern(point),
                    decomposed, composed);
  }
  return spelled == 0 ? "" : pattern + "(/|$)";
}

std::string QuoteWord(std::string_view word) {
  std::string quoted = "'";
  for (const char c : word) {
    if (c == '\'') quoted += "'\\'";
    if (static_cast<unsigned char>(c) >= ' ') quoted += c;
  }
  return quoted + '\'';
}

}  // namespace hs
