#include "core/intent/keys.h"

#include <algorithm>

#include "base/text.h"
#include "core/model/format.h"

namespace hs {
namespace {

constexpr std::size_t kNameMax = 63;

bool IsLetterOrDigit(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

// Decimal without leading zeros, so that one revision has one key.
std::optional<std::uint64_t> ParseRevision(std::string_view text) {
  if (text.empty() || text.front() == '0') return std::nullopt;
  std::uint64_t value = 0;
  if (!ReadInteger(text, value)) return std::nullopt;
  return value;
}

std::optional<NodeId> ParseNode(std::string_view hex) {
  const auto id = NodeId::FromHex(hex);
  if (!id || !*id || id->Hex() != hex) return std::nullopt;
  return id;
}

}  // namespace

std::string StackKey(std::string_view stack, std::uint64_t revision) {
  return "stack/" + std::string(stack) + "/" + std::to_string(revision);
}
std::string ScaleKey(std::string_view service) { return "scale/" + std::string(service); }
std::string DrainKey(NodeId node) { return "drain/" + node.Hex(); }
std::string TokenKey(std::string_view id) { return "token/" + std::string(id); }
std::string NodeKey(NodeId node) { return "node/" + node.Hex(); }
std::string QuotaKey(std::string_view subject) { return "quota/" + std::string(subject); }
std::string VolumeKey(std::string_view volume) { return "quota/" + LaterSubject("volume", volume); }
std::string DoneKey(std::string_view service) { return "quota/" + LaterSubject("done", service); }
std::string FallbackKey(std::string_view service) { return "quota/" + LaterSubject("fallback", service); }
std::string SecretKey(std::string_view secret) { return "quota/" + LaterSubject("secret", secret); }
std::string RunKey(std::string_view service) { return "quota/" + LaterSubject("run", service); }
std::string AccessKey(std::string_view token) { return "quota/" + LaterSubject("access", token); }

bool IsLongName(std::string_view name) {
  if (name.empty() || name.size() > 2 * kNameMax + 1 || !IsLetterOrDigit(name.front())) return false;
  return std::ranges::all_of(name,
                             [](char c) { return IsLetterOrDigit(c) || c == '-' || c == '_' || c == '.'; });
}

bool IsValidName(std::string_view name) { return name.size() <= kNameMax && IsLongName(name); }

std::optional<ParsedKey> ParseKey(std::string_view key) {
  const std::size_t slash = key.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const std::string_view kind = key.substr(0, slash);
  const std::string_view rest = key.substr(slash + 1);
  ParsedKey parsed;
  if (kind == "stack") {
    const std::size_t second = rest.find('/');
    if (second == std::string_view::npos || !IsValidName(rest.substr(0, second))) return std::nullopt;
    const auto revision = ParseRevision(rest.substr(second + 1));
    if (!revision) return std::nullopt;
    parsed.kind = KeyKind::kStack;
    parsed.name = rest.substr(0, second);
    parsed.revision = *revision;
    return parsed;
  }
  if (kind == "scale" || kind == "token" || kind == "quota") {
    if (!IsValidName(rest)) return std::nullopt;
    parsed.kind = kind == "scale" ? KeyKind::kScale : kind == "token" ? KeyKind::kToken : KeyKind::kQuota;
    parsed.name = rest;
    constexpr std::pair<std::string_view, KeyKind> kLater[] = {
        {"volume.", KeyKind::kVolume}, {"done.", KeyKind::kDone}, {"fallback.", KeyKind::kFallback},
        {"secret.", KeyKind::kSecret}, {"run.", KeyKind::kRun},   {"access.", KeyKind::kAccess}};
    for (const auto& [start, later] : kLater) {
      if (parsed.kind != KeyKind::kQuota || !rest.starts_with(start)) continue;
      parsed.kind = later;
      parsed.name = rest.substr(start.size());
      break;
    }
    return parsed;
  }
  if (kind == "drain" || kind == "node") {
    const auto node = ParseNode(rest);
    if (!node) return std::nullopt;
    parsed.kind = kind == "drain" ? KeyKind::kDrain : KeyKind::kNode;
    parsed.node = *node;
    return parsed;
  }
  return std::nullopt;
}

bool KeyFits(std::string_view key, const DocumentBody& body) {
  const auto parsed = ParseKey(key);
  if (!parsed) return false;
  if (std::holds_alternative<std::monostate>(body)) return true;
  switch (parsed->kind) {
    case KeyKind::kStack: {
      const auto* stack = std::get_if<StackSpec>(&body);
      return stack != nullptr && stack->name == parsed->name;
    }
    case KeyKind::kScale: {
      const auto* scale = std::get_if<ScaleOverride>(&body);
      return scale != nullptr && scale->service == parsed->name;
    }
    case KeyKind::kDrain: {
      const auto* drain = std::get_if<DrainOrder>(&body);
      return drain != nullptr && drain->node == parsed->node;
    }
    case KeyKind::kToken: {
      const auto* token = std::get_if<TokenDoc>(&body);
      return token != nullptr && token->id == parsed->name;
    }
    case KeyKind::kNode: {
      const auto* node = std::get_if<NodeDoc>(&body);
      return node != nullptr && node->node == parsed->node;
    }
    case KeyKind::kQuota: {
      const auto* quota = std::get_if<QuotaDoc>(&body);
      return quota != nullptr && quota->subject == parsed->name;
    }
    case KeyKind::kVolume: {
      const auto* volume = std::get_if<VolumeDoc>(&body);
      return volume != nullptr && VolumeKey(volume->name) == key;
    }
    case KeyKind::kDone: {
      const auto* done = std::get_if<DoneDoc>(&body);
      return done != nullptr && DoneKey(done->service) == key;
    }
    case KeyKind::kFallback: {
      const auto* fallback = std::get_if<FallbackDoc>(&body);
      return fallback != nullptr && FallbackKey(fallback->service) == key;
    }
    case KeyKind::kSecret: {
      const auto* secret = std::get_if<SecretDoc>(&body);
      return secret != nullptr && SecretKey(secret->name) == key;
    }
    case KeyKind::kRun: {
      const auto* run = std::get_if<RunDoc>(&body);
      return run != nullptr && RunKey(run->service) == key;
    }
    case KeyKind::kAccess: {
      const auto* access = std::get_if<AccessDoc>(&body);
      return access != nullptr && AccessKey(access->id) == key;
    }
  }
  return false;
}

}  // namespace hs
