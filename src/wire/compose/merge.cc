#include "wire/compose/merge.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "wire/compose/reader.h"

namespace hs::compose {
namespace {

using Kind = YamlNode::Kind;

// By their path below a service.
constexpr std::array<std::string_view, 3> kReplaced = {"command", "entrypoint", "healthcheck.test"};
// A list of `A=b` is another form of a mapping, and a name alone replaces a value.
constexpr std::array<std::string_view, 8> kAssignments = {"environment",   "labels",         "sysctls",
                                                          "annotations",   "build.args",     "build.labels",
                                                          "deploy.labels", "logging.options"};
// One text is another form of a list.
constexpr std::array<std::string_view, 6> kTextOrList = {"env_file",   "label_file", "dns",
                                                         "dns_search", "dns_opt",    "tmpfs"};
constexpr std::array<std::string_view, 4> kByTarget = {"volumes", "configs", "secrets", "devices"};
// Lists in which one file may say a thing twice. The readers of `environment` and `volumes` warn of it themselves.
constexpr std::array<std::string_view, 13> kRepeatable = {
    "labels", "sysctls", "build.args", "deploy.labels", "dns",     "dns_search", "dns_opt",
    "tmpfs",  "cap_add", "cap_drop",   "configs",       "secrets", "devices"};

template <std::size_t N>
bool IsOneOf(const std::array<std::string_view, N>& paths, std::string_view path) {
  return std::ranges::find(paths, path) != paths.end();
}

std::shared_ptr<YamlNode> Scalar(const YamlNode& like, std::string text) {
  auto node = std::make_shared<YamlNode>();
  node->kind = Kind::kScalar;
  node->mark = like.mark;
  node->quoted = true;
  node->text = std::move(text);
  return node;
}

std::shared_ptr<YamlNode> Empty(Kind kind, const YamlNode& like) {
  auto node = std::make_shared<YamlNode>();
  node->kind = kind;
  node->mark = like.mark;
  return node;
}

// A text that filling in turns into `text`.
std::string Literal(std::string_view text) {
  std::string literal;
  for (const char c : text) literal.append(c == '$' ? 2 : 1, c);
  return literal;
}

// `A=1` -> A and 1. Keys of a mapping are never filled in, so the name is filled in here. The value stays as it is
// written, unless a variable brings the `=`.
YamlEntry AsEntry(const YamlNode& entry, const FilledText& text) {
  const std::string filled = text(entry);
  const std::size_t equals = filled.find('=');
  if (equals == std::string::npos) return {filled, entry.mark, Empty(Kind::kNull, entry)};
  const std::string key = filled.substr(0, equals);
  const std::size_t written = entry.text.find('=');
  const bool apart =
      written != std::string::npos && text(*Scalar(entry, entry.text.substr(0, written))) == key;
  return {key, entry.mark,
          Scalar(entry, apart ? entry.text.substr(written + 1) : Literal(filled.substr(equals + 1)))};
}

// [A=1, B] -> {A: "1", B: }
YamlPtr AsMapping(const YamlPtr& node, const FilledText& text) {
  if (node->kind != Kind::kList) return node;
  auto map = Empty(Kind::kMap, *node);
  std::map<std::string, std::size_t> places;
  for (const YamlPtr& item : node->list) {
    if (item->tag == MergeTag::kReset) continue;
    YamlEntry entry = AsEntry(*item, text);
    const auto [place, fresh] = places.emplace(entry.key, map->map.size());
    if (fresh) map->map.emplace_back();
    map->map[place->second] = std::move(entry);
  }
  return map;
}

// [db] -> {db: {condition: service_started, required: true}}, which replaces what a lower file says of both.
YamlPtr AsDependencies(const YamlPtr& node, const FilledText& text) {
  if (node->kind != Kind::kList) return node;
  auto map = std::make_shared<YamlNode>(*AsMapping(node, text));
  for (YamlEntry& entry : map->map) {
    auto terms = Empty(Kind::kMap, *entry.value);
    terms->map = {{"condition", entry.mark, Scalar(*terms, "service_started")},
                  {"required", entry.mark, Scalar(*terms, "true")}};
    entry.value = terms;
  }
  return map;
}

YamlPtr AsList(const YamlPtr& node) {
  if (node->kind != Kind::kScalar) return node;
  auto list = Empty(Kind::kList, *node);
  list->list = {node};
  return list;
}

// {db: [1.1.1.1, 1.1.1.2]} -> [db=1.1.1.1, db=1.1.1.2]: a later file adds addresses, and takes none away.
YamlPtr AsHosts(const YamlPtr& node) {
  if (node->kind != Kind::kMap) return node;
  auto list = Empty(Kind::kList, *node);
  for (const YamlEntry& host : node->map) {
    const YamlPtr addresses = AsList(host.value);
    if (addresses->kind != Kind::kList) list->list.push_back(Scalar(*host.value, Literal(host.key)));
    for (const YamlPtr& address : addresses->list)
      list->list.push_back(Scalar(*address, Literal(host.key) + "=" + address->text));
  }
  return list;
}

// Without the hosts that `above` tags, which its form as a list cannot say.
YamlPtr WithoutTaggedHosts(const YamlPtr& hosts, const YamlNode& above, const FilledText& text) {
  auto kept = std::make_shared<YamlNode>(*hosts);
  std::erase_if(kept->list, [&](const YamlPtr& entry) {
    const std::string host = text(*entry);
    const auto found =
        std::ranges::find(above.map, host.substr(0, host.find_first_of("=:")), &YamlEntry::key);
    return found != above.map.end() && found->value->tag != MergeTag::kNone;
  });
  return kept;
}

// build: ./dir -> build: {context: ./dir}
YamlPtr AsBuild(const YamlPtr& node) {
  if (node->kind != Kind::kScalar) return node;
  auto map = Empty(Kind::kMap, *node);
  map->map.push_back({"context", node->mark, node});
  return map;
}

class Merger {
 public:
  explicit Merger(const FilledText& text) : text_(text) {}

  YamlPtr Project(const YamlPtr& below, const YamlPtr& above) {
    return Maps(below, above, [this](const std::string& key, const YamlPtr& low, const YamlPtr& high) {
      if (key != "services" || high->tag != MergeTag::kNone) return Any("/" + key, low, high);
      return Maps(low, high, [this](const std::string&, const YamlPtr& one, const YamlPtr& other) {
        return Any("", one, other);
      });
    });
  }

  // `path` below the service; empty: the service itself. Outside services it begins with a slash.
  YamlPtr Any(const std::string& path, YamlPtr below, YamlPtr above) {
    if (above->tag != MergeTag::kNone || IsOneOf(kReplaced, path)) return above;
    if (above->kind == Kind::kNull) return below;
    if (path.starts_with("ulimits.")) return above;
    below = InCommonForm(path, below);
    if (path == "extra_hosts") below = WithoutTaggedHosts(below, *above, text_);
    above = InCommonForm(path, above);
    if (below->kind == Kind::kList && above->kind == Kind::kList) return Lists(path, *below, *above);
    if (below->kind != Kind::kMap || above->kind != Kind::kMap) return above;
    return Maps(below, above, [&](const std::string& key, const YamlPtr& low, const YamlPtr& high) {
      return IsOneOf(kAssignments, path) ? high : Any(path.empty() ? key : path + "." + key, low, high);
    });
  }

  // `path` as above.
  YamlPtr Unique(const std::string& path, const YamlPtr& node) {
    if (node->kind == Kind::kList && IsOneOf(kRepeatable, path))
      return Lists(path, *Empty(Kind::kList, *node), *node);
    if (node->kind != Kind::kMap || (!path.empty() && path != "build" && path != "deploy")) return node;
    auto unique = std::make_shared<YamlNode>(*node);
    for (YamlEntry& entry : unique->map)
      entry.value = Unique(path.empty() ? entry.key : path + "." + entry.key, entry.value);
    return unique;
  }

 private:
  // Of the forms that a key may have, the one in which two of them can be joined.
  YamlPtr InCommonForm(const std::string& path, const YamlPtr& node) const {
    if (IsOneOf(kAssignments, path) || path == "networks") return AsMapping(node, text_);
    if (IsOneOf(kTextOrList, path)) return AsList(node);
    if (path == "depends_on") return AsDependencies(node, text_);
    if (path == "extra_hosts") return AsHosts(WithoutTags(node));
    return path == "build" ? AsBuild(node) : node;
  }

  template <typename Merge>
  YamlPtr Maps(const YamlPtr& below, const YamlPtr& above, const Merge& merge) {
    if (below->kind != Kind::kMap || above->kind != Kind::kMap)
      return above->kind == Kind::kNull ? below : above;
    auto merged = std::make_shared<YamlNode>(*below);
    std::map<std::string, std::size_t> places;
    for (const YamlEntry& entry : merged->map) places.emplace(entry.key, places.size());
    for (const YamlEntry& entry : above->map) {
      const auto [place, fresh] = places.emplace(entry.key, merged->map.size());
      if (fresh) {
        merged->map.push_back(entry);
        continue;
      }
      YamlEntry& known = merged->map[place->second];
      known.value = merge(entry.key, known.value, entry.value);
      if (known.value == entry.value) known.mark = entry.mark;
    }
    return merged;
  }

  YamlPtr Lists(const std::string& path, const YamlNode& below, const YamlNode& above) {
    auto merged = Empty(Kind::kList, below);
    std::map<std::string, std::size_t> places;
    for (const YamlNode* list : {&below, &above}) {
      for (const YamlPtr& entry : list->list) {
        if (entry->tag == MergeTag::kReset) continue;
        const std::string key = KeyOf(path, *entry);
        const auto [place, fresh] = places.emplace(key, merged->list.size());
        if (fresh || key.empty()) {
          merged->list.push_back(entry);
        } else {
          merged->list[place->second] = entry;
        }
      }
    }
    return merged;
  }

  // Entries with the same key take each other's place; empty: all stay.
  std::string KeyOf(const std::string& path, const YamlNode& entry) const {
    if (path == "env_file") return {};  // the same text names another file in another folder
    if (IsOneOf(kByTarget, path)) {
      const std::string target = TargetOf(entry);
      return target.empty() ? "" : JoinPath(path == "secrets" ? "/run/secrets" : "/", target);
    }
    if (entry.kind != Kind::kScalar) return {};
    const std::string text = text_(entry);
    return IsOneOf(kAssignments, path) || path == "tmpfs" ? text.substr(0, text.find('=')) : text;
  }

  std::string TargetOf(const YamlNode& entry) const {
    if (entry.kind == Kind::kScalar) {
      const std::string text = text_(entry);
      const std::size_t first = text.find(':');
      if (first == std::string::npos) return text;
      const std::string second = text.substr(first + 1, text.find(':', first + 1) - first - 1);
      return second.starts_with('/') ? second : text.substr(0, first);  // /dev/a:rwm names no target
    }
    for (const char* key : {"target", "source"}) {
      const auto found = std::ranges::find(entry.map, key, &YamlEntry::key);
      if (found != entry.map.end()) return text_(*found->value);
    }
    return {};
  }

  const FilledText& text_;
};

}  // namespace

YamlPtr MergeProjects(const YamlPtr& below, const YamlPtr& above, const FilledText& text) {
  return Merger(text).Project(below, above);
}

YamlPtr MergeServices(const YamlPtr& below, const YamlPtr& above, const FilledText& text) {
  return Merger(text).Any("", below, above);
}

YamlPtr WithoutTags(const YamlPtr& node) {
  if (node->tag == MergeTag::kNone && node->map.empty() && node->list.empty()) return node;
  auto kept = std::make_shared<YamlNode>(*node);
  kept->tag = MergeTag::kNone;
  std::erase_if(kept->map, [](const YamlEntry& entry) { return entry.value->tag == MergeTag::kReset; });
  std::erase_if(kept->list, [](const YamlPtr& entry) { return entry->tag == MergeTag::kReset; });
  for (YamlEntry& entry : kept->map) entry.value = WithoutTags(entry.value);
  for (YamlPtr& entry : kept->list) entry = WithoutTags(entry);
  return kept;
}

YamlPtr WithoutRepeats(const YamlPtr& project, const FilledText& text) {
  auto whole = std::make_shared<YamlNode>(*project);
  for (YamlEntry& top : whole->map) {
    if (top.key != "services") continue;
    auto services = std::make_shared<YamlNode>(*top.value);
    for (YamlEntry& service : services->map) service.value = Merger(text).Unique("", service.value);
    top.value = services;
  }
  return whole;
}

}  // namespace hs::compose
