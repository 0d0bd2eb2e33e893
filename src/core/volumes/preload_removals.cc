#include "core/volumes/preload_removals.h"

#include <algorithm>

namespace hs {

std::vector<std::string> FilesLostBy(const std::vector<PreloadTree>& earlier, const PreloadTree& next,
                                     const std::set<std::string>& kept) {
  PreloadTree volume;
  for (const PreloadTree& preload : earlier) volume.insert(preload.begin(), preload.end());
  std::multiset<std::string> arriving;
  for (const auto& [path, entry] : next) {
    if (entry.kind != PreloadKind::kFolder && !volume.contains(path)) arriving.insert(entry.content);
  }
  std::vector<std::string> lost;
  for (const PreloadStep& step : MergePreload(earlier, next, volume).steps) {
    if (step.action != PreloadAction::kRemove || kept.contains(step.path)) continue;
    const PreloadEntry& entry = volume.at(step.path);
    if (entry.kind != PreloadKind::kFolder && arriving.extract(entry.content).empty())
      lost.push_back(step.path);
  }
  std::ranges::sort(lost);
  return lost;
}

bool IsEmptyPreload(const PreloadTree& preload) {
  const PreloadTree one_file{{"?", {.content = "?", .rights = {}, .format = PreloadFormat::kText}}};
  return !MergePreload({one_file}, preload, one_file).replaces_earlier;
}

}  // namespace hs
