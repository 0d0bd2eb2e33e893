#include "wire/compose/names.h"

#include <fmt/core.h>

#include "wire/names.h"

namespace hs::compose {
namespace {

constexpr std::size_t kLabelMax = 63;

char LowerLetter(char c) { return static_cast<char>(c >= 'A' && c <= 'Z' ? c - 'A' + 'a' : c); }

}  // namespace

bool IsComposeName(std::string_view text) {
  return IsWord(text, "_.-", 253) && text[0] != '.' && text[0] != '-';
}

std::string LabelOf(std::string_view name, const std::function<bool(const std::string&)>& taken) {
  std::string label;
  for (const char c : name) {
    const bool joint = c == '_' || c == '.' || c == '-';
    if (!joint || !label.empty()) label += joint ? '-' : LowerLetter(c);
  }
  while (label.ends_with('-')) label.pop_back();
  label = label.substr(0, kLabelMax);
  if (label.empty()) label = "service";
  std::string unique = label;
  for (int i = 2; taken(unique); ++i) unique = fmt::format("{}-{}", label.substr(0, kLabelMax - 6), i);
  return unique;
}

std::string StackNameOf(std::string_view directory) {
  std::string name;
  for (char c : directory) {
    c = LowerLetter(c);
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || (c == '-' && !name.empty())) name += c;
  }
  return name.substr(0, kLabelMax);
}

}  // namespace hs::compose
