#include "runtime/bundle/archive/layer_needs.h"

#include <cstddef>

#include "runtime/bundle/layer_task.h"

namespace hs::bundle {
namespace {

constexpr std::size_t kNeedsBytesMax = 1 << 20;  // the agent reads them at each start of a replica

std::string RecordOf(LayerNeed need, const std::string& path) {
  return static_cast<char>(need) + path + '\0';
}

}  // namespace

std::string ParentOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string::npos ? 0 : slash);
}

void LayerNeeds::UseFolder(const std::string& folder) {
  for (std::string at = folder; !at.empty(); at = ParentOf(at)) {
    const auto [known, is_new] = entries_.emplace(at, Entry::kFolder);
    if (!is_new) {
      // A link of this layer may lead into lower ones.
      if (known->second != Entry::kFolder) lower_layers_ = true;
      return;
    }
    unlisted_.insert(at);
  }
}

void LayerNeeds::Add(const std::string& path, Entry entry) {
  if (path.empty()) return;
  const std::string parent = ParentOf(path);
  UseFolder(parent);
  // A path that changes its kind also removes what lower layers have below it.
  if (entries_.emplace(path, entry).first->second != entry) lower_layers_ = true;
  // overlayfs lists whiteouts as files in a folder that only one layer has.
  if (entry == Entry::kWhiteout && !parent.empty()) merged_.insert(parent);
}

void LayerNeeds::AddHardLink(const std::string& path, const std::string& target) {
  const auto known = entries_.find(target);
  if (known == entries_.end() || known->second != Entry::kFile) lower_layers_ = true;
  Add(path, Entry::kFile);
}

void LayerNeeds::AddOpaque(const std::string& folder) {
  if (folder.empty()) lower_layers_ = true;  // overlayfs ignores the mark on a layer's root
  UseFolder(folder);
  if (unlisted_.contains(folder)) merged_.insert(folder);
  opaque_.insert(folder);
}

std::string LayerNeeds::Records() const {
  bool lower_layers = lower_layers_;
  std::string records;
  for (const auto& [path, entry] : entries_) {
    if (unlisted_.contains(path)) records += RecordOf(LayerNeed::kPlainFolder, path);
    if (merged_.contains(path)) records += RecordOf(LayerNeed::kFolder, path);
    if (entry == Entry::kDevice) records += RecordOf(LayerNeed::kNothing, path);
    if (entry != Entry::kWhiteout) continue;
    // No folder below an opaque one is merged.
    for (std::string above = ParentOf(path); !above.empty(); above = ParentOf(above))
      lower_layers = lower_layers || opaque_.contains(above);
  }
  return lower_layers || records.size() > kNeedsBytesMax ? RecordOf(LayerNeed::kLowerLayers, "") : records;
}

}  // namespace hs::bundle
