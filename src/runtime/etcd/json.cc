#include "runtime/etcd/json.h"

#include <algorithm>
#include <charconv>

namespace hs::etcd {
namespace {

constexpr std::string_view kDigits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr int kDepthMax = 16;

bool TakeSign(std::string_view& text, char sign) {
  text.remove_prefix(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
  if (!text.starts_with(sign)) return false;
  text.remove_prefix(1);
  return true;
}

// After the opening quote. An escape loses its backslash: only messages have any.
std::optional<std::string> TakeString(std::string_view& text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      text.remove_prefix(i + 1);
      return out;
    }
    if (text[i] == '\\' && i + 1 < text.size()) ++i;
    out += text[i];
  }
  return std::nullopt;
}

}  // namespace

std::optional<FlatJson> FlatJson::Parse(std::string_view text) {
  FlatJson json;
  if (!text.starts_with('{') || !json.ReadValue(text, "", 0)) return std::nullopt;
  if (text.find_first_not_of(" \t\r\n") != std::string_view::npos) return std::nullopt;
  return json;
}

bool FlatJson::ReadValue(std::string_view& text, const std::string& path, int depth) {
  if (TakeSign(text, '"')) {
    auto string = TakeString(text);
    if (string) scalars_[path] = *string;
    return string.has_value();
  }
  const bool is_object = TakeSign(text, '{');
  if (!is_object && !TakeSign(text, '[')) {
    const std::string_view word = text.substr(0, text.find_first_of(",]} \t\r\n"));
    text.remove_prefix(word.size());
    scalars_[path] = word;
    return !word.empty();
  }
  const char end = is_object ? '}' : ']';
  if (TakeSign(text, end)) return true;
  for (std::size_t index = 0; depth < kDepthMax; ++index) {
    std::optional<std::string> name = std::to_string(index);
    if (is_object) name = TakeSign(text, '"') ? TakeString(text) : std::nullopt;
    if (!name || (is_object && !TakeSign(text, ':'))) return false;
    if (!ReadValue(text, path.empty() ? *name : path + "." + *name, depth + 1)) return false;
    if (!TakeSign(text, ',')) return TakeSign(text, end);
  }
  return false;
}

std::string_view FlatJson::Text(std::string_view path) const {
  const auto found = scalars_.find(path);
  return found == scalars_.end() ? std::string_view() : found->second;
}

std::uint64_t FlatJson::Number(std::string_view path) const {
  const std::string_view text = Text(path);
  std::uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::optional<std::string> FlatJson::Bytes(std::string_view path) const {
  std::string bytes;
  std::uint32_t bits = 0;
  int count = 0;
  const std::string_view text = Text(path);
  for (const char digit : text.substr(0, text.find('='))) {
    const std::size_t value = kDigits.find(digit);
    if (value == std::string_view::npos) return std::nullopt;
    bits = bits << 6 | static_cast<std::uint32_t>(value);
    count += 6;
    if (count < 8) continue;
    count -= 8;
    bytes += static_cast<char>(bits >> count & 0xff);
  }
  return bytes;
}

std::string ToBase64(std::string_view bytes) {
  std::string text;
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const std::size_t size = std::min<std::size_t>(3, bytes.size() - at);
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < 3; ++i)
      bits = bits << 8 | (i < size ? static_cast<unsigned char>(bytes[at + i]) : 0U);
    for (std::size_t i = 0; i < 4; ++i) text += i <= size ? kDigits[bits >> (18 - 6 * i) & 63] : '=';
  }
  return text;
}

}  // namespace hs::etcd
