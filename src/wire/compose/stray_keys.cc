#include "wire/compose/stray_keys.h"

#include <fmt/core.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "base/text.h"
#include "wire/compose/own_keys.h"
#include "wire/compose/service_reader.h"

namespace hs::compose {
namespace {

// The keys of these mappings are names that the user chooses.
constexpr std::string_view kPlacesOfNames[] = {"services",
                                               "volumes",
                                               "networks",
                                               "configs",
                                               "secrets",
                                               "services.NAME.networks",
                                               "services.NAME.depends_on"};

class StrayKeyFinder {
 public:
  StrayKeyFinder(Reader& reader, const Project& project, const Spot& top)
      : reader_(reader), project_(project), refused_(!reader.ok()) {
    for (const YamlEntry& entry : top.node->map) {
      if (!entry.key.starts_with("x-")) RecordUse(*entry.value);
    }
  }

  // `place` is the path of `spot` in the form of OwnKeys::place.
  void Visit(const Spot& spot, const std::string& place) {
    if (spot.node->kind == YamlNode::Kind::kList) {
      for (const Spot& entry : reader_.List(spot))
        Visit(entry, place.ends_with("x-http") ? place : place + "[]");
    }
    if (const std::string& text = spot.node->text; place.ends_with(".labels[]") && text.starts_with("x-"))
      Check(text.substr(0, text.find('=')), spot, place);
    if (spot.node->kind != YamlNode::Kind::kMap || place.ends_with("x-http.headers")) return;
    for (const auto& [key, entry] : reader_.Map(spot)) {
      if (std::ranges::count(kPlacesOfNames, place) > 0) {
        VisitNamed(key, entry, place);
      } else if (!key.starts_with("x-") || Belongs(key, place)) {
        Visit(entry, place.empty() ? key : fmt::format("{}.{}", place, key));
      } else if (!place.empty() || !IsTemplate(*entry.node)) {
        Check(key, entry, place);
      }
    }
  }

 private:
  static std::tuple<int, int, int> PositionOf(const YamlNode& node) {
    return {node.mark.file, node.mark.line, node.mark.column};
  }

  static bool Belongs(std::string_view key, std::string_view place) {
    return std::ranges::any_of(OwnKeyTable(), [&](const OwnKeys& row) {
      return row.place == place && std::ranges::count(Split(row.keys, ' '), key) > 0;
    });
  }

  void RecordUse(const YamlNode& node) {
    used_.insert(PositionOf(node));
    for (const YamlPtr& entry : node.list) RecordUse(*entry);
    for (const YamlEntry& entry : node.map) RecordUse(*entry.value);
  }

  // An alias has the position of its anchor.
  bool IsTemplate(const YamlNode& node) const {
    return used_.contains(PositionOf(node)) ||
           std::ranges::any_of(node.list, [&](const YamlPtr& entry) { return IsTemplate(*entry); }) ||
           std::ranges::any_of(node.map, [&](const YamlEntry& entry) { return IsTemplate(*entry.value); });
  }

  void VisitNamed(const std::string& name, const Spot& spot, const std::string& place) {
    // A key that is indented too little is read as a name, and its value is then refused.
    if (refused_ && name.starts_with("x-") && !IsContainer(*spot.node)) Check(name, spot, place);
    if (place == "services") {
      service_ = spot.node.get();
      disabled_ = project_.disabled.contains(name);
    }
    Visit(spot, place + ".NAME");
    if (place != "services") return;
    service_ = nullptr;
    disabled_ = false;
  }

  void Check(const std::string& written, const Spot& spot, const std::string& place) {
    if (!PlacesOfOwnKey(written).empty())
      return Report(spot, "has no effect here: it belongs " + RightPlace(written));
    for (const OwnKeys& row : OwnKeyTable()) {
      if (row.place != place || place.empty()) continue;  // x-service at the top is not x-survive
      for (const std::string_view key : Split(row.keys, ' ')) {
        const bool is_misspelled = IsMisspellingOf(written, key) || written.substr(2) == key;
        if (!is_misspelled && !ResemblesOwnKey(written, key)) continue;
        if (!is_misspelled || !Refuses(row.misspelling))
          return Report(spot, "has no effect: " + Suggestion(key));
        return reader_.Problem(spot.mark, spot.path, "is not supported: " + Suggestion(key));
      }
    }
    for (const std::string_view key : OwnKeysNear(written)) {
      if (key.starts_with("x-")) return Report(spot, "has no effect: " + Suggestion(key));
    }
  }

  bool Refuses(Misspelling misspelling) const {
    if (disabled_ || misspelling == Misspelling::kWarned) return false;
    return misspelling == Misspelling::kRefused || (service_ != nullptr && IsContainer(*service_));
  }

  std::string Suggestion(std::string_view key) const {
    return fmt::format("did you mean {}? It belongs {}", key, RightPlace(key));
  }

  std::string RightPlace(std::string_view key) const {
    std::string words = PlacesOfOwnKey(key);
    if (const auto volumes = MountedVolumes(); Belongs(key, "volumes.NAME") && !volumes.empty())
      words += fmt::format(". Move it below the volume `{}`", fmt::join(volumes, "` or `"));
    return words;
  }

  // Returns the named volumes of the service that is being visited.
  std::set<std::string> MountedVolumes() const {
    std::set<std::string> names;
    if (service_ == nullptr) return names;
    const auto mounts = std::ranges::find(service_->map, "volumes", &YamlEntry::key);
    if (mounts == service_->map.end()) return names;
    for (const YamlPtr& mount : mounts->value->list) {
      const auto source = std::ranges::find(mount->map, "source", &YamlEntry::key);
      const std::string text = reader_.Filled(source == mount->map.end() ? *mount : *source->value);
      if (const std::string name = text.substr(0, text.find(':')); project_.volumes.contains(name))
        names.insert(name);
    }
    return names;
  }

  void Report(const Spot& spot, const std::string& what) {
    if (refused_) return reader_.Problem(spot.mark, spot.path, what);
    reader_.Warn(spot, what, spot.path);
  }

  Reader& reader_;
  const Project& project_;
  const bool refused_;
  std::set<std::tuple<int, int, int>> used_;  // positions of the nodes outside top-level extensions
  const YamlNode* service_ = nullptr;
  bool disabled_ = false;  // no profile of `service_` is active
};

}  // namespace

void ReportStrayKeys(Reader& reader, const Project& project, const Spot& top) {
  StrayKeyFinder(reader, project, top).Visit(top, "");
}

}  // namespace hs::compose
