// Values of a compose file as text.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include "api/stacks/stack_file_parts.h"
#include "core/model/numbered.h"

namespace hs::stack_file {
namespace {

// Whether every reader of YAML takes it for this text, and not for a number, a date or a truth value.
bool NeedsNoQuotes(std::string_view text, bool in_brackets) {
  constexpr std::string_view kWords[] = {"true", "false", "null", "yes", "no", "on", "off", "y", "n"};
  std::string lower;
  for (const unsigned char c : text) {
    if (std::isalnum(c) == 0 &&
        !std::string_view(in_brackets ? "_./-" : "_./-:@").contains(static_cast<char>(c)))
      return false;
    lower += static_cast<char>(std::tolower(c));
  }
  if (text.empty() || text.ends_with(':') || std::ranges::count(kWords, lower) > 0) return false;
  const std::string_view unit = text.substr(std::min(text.find_first_not_of("0123456789"), text.size()));
  if (unit.size() < text.size())
    return unit == "ms" || unit == "s" || unit == "m" || unit == "h" || unit == "g";
  return text[0] == '/' || (lower[0] >= 'a' && lower[0] <= 'z');
}

std::string YamlWord(std::string_view text, bool in_brackets) {
  return NeedsNoQuotes(text, in_brackets) ? Text(text) : json::serialize(JsonText(text));
}

std::string InOneLine(const json::value& value, bool in_brackets) {
  std::string out;
  if (const auto* text = value.if_string()) {
    for (const char c : *text) out.append(c == '$' ? 2 : 1, c);
    return YamlWord(out, in_brackets);
  }
  if (const auto* list = value.if_array()) {
    for (const json::value& entry : *list) out += (out.empty() ? "" : ", ") + InOneLine(entry, true);
    return "[" + out + "]";
  }
  const auto* object = value.if_object();
  if (object == nullptr) return json::serialize(value);
  for (const auto& entry : *object)
    out +=
        (out.empty() ? "" : ", ") + YamlWord(Text(entry.key()), true) + ": " + InOneLine(entry.value(), true);
  return "{" + out + "}";
}

void AddBlock(const json::object& object, const std::string& indent, std::string& out) {
  for (const auto& entry : object) {
    const json::value& value = entry.value();
    out += indent + YamlWord(Text(entry.key()), true) + ":";
    const auto* list = value.if_array();
    const bool rows = list != nullptr && (entry.key() == "volumes" || entry.key() == "ports" ||
                                          std::ranges::any_of(*list, &json::value::is_object));
    if (value.is_object() && !value.get_object().empty()) {
      out += '\n';
      AddBlock(value.get_object(), indent + "  ", out);
    } else if (rows) {
      out += '\n';
      for (const json::value& row : *list) out += indent + "  - " + InOneLine(row, false) + "\n";
    } else {
      out += " " + InOneLine(value, false) + "\n";
    }
  }
}

}  // namespace

std::string Yaml(const json::object& file) {
  std::string out;
  AddBlock(file, "", out);
  return out;
}

json::string Span(Duration span) {
  if (span % 1s != 0s) return JsonText(fmt::format("{}ms", span / 1ms));
  if (span == 0s || span % 1min != 0s) return JsonText(fmt::format("{}s", span / 1s));
  return JsonText(span % 1h != 0s ? fmt::format("{}m", span / 1min) : fmt::format("{}h", span / 1h));
}

json::value Bytes(std::uint64_t bytes) {
  if (bytes == 0 || bytes % (1u << 20) != 0) return bytes;
  return JsonText(bytes % (1u << 30) == 0 ? fmt::format("{}g", bytes >> 30)
                                          : fmt::format("{}m", bytes >> 20));
}

void Put(json::object& out, const char* key, json::value value) {
  const bool nothing =
      (value.is_string() && value.get_string().empty()) || (value.is_array() && value.get_array().empty()) ||
      (value.is_object() && value.get_object().empty()) || (value.is_bool() && !value.get_bool()) ||
      (value.is_number() && value.to_number<double>() == 0);
  if (!nothing) out[key] = std::move(value);
}

std::string Declarations::KeyOf(const std::string& name, json::object keys) {
  const auto [known, fresh] = keys_.try_emplace(name + " " + json::serialize(keys));
  if (!fresh) return known->second;
  const std::string own = stack_ + "_";
  const bool has_own = name.size() > own.size() && name.starts_with(own) &&
                       std::isalnum(static_cast<unsigned char>(name[own.size()])) != 0;
  const std::string base = WithSlot(has_own ? name.substr(own.size()) : name, "n");
  std::string key = base;
  for (int i = 2; all_.contains(key); ++i) key = fmt::format("{}-{}", base, i);
  if (name != (keys.contains("external") ? key : own + key)) keys["name"] = JsonText(name);
  all_[key] = std::move(keys);
  return known->second = key;
}

}  // namespace hs::stack_file
