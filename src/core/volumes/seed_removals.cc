#include "core/volumes/seed_removals.h"

#include <algorithm>

namespace hs {

std::vector<std::string> FilesLostBy(const std::vector<SeedTree>& earlier, const SeedTree& next,
                                     const std::set<std::string>& kept) {
  SeedTree volume;
  for (const SeedTree& seed : earlier) volume.insert(seed.begin(), seed.end());
  std::multiset<std::string> arriving;
  for (const auto& [path, entry] : next) {
    if (entry.kind != SeedKind::kFolder && !volume.contains(path)) arriving.insert(entry.content);
  }
  std::vector<std::string> lost;
  for (const SeedStep& step : MergeSeed(earlier, next, volume).steps) {
    if (step.action != SeedAction::kRemove || kept.contains(step.path)) continue;
    const SeedEntry& entry = volume.at(step.path);
    if (entry.kind != SeedKind::kFolder && arriving.extract(entry.content).empty()) lost.push_back(step.path);
  }
  std::ranges::sort(lost);
  return lost;
}

bool IsEmptySeed(const SeedTree& seed) {
  const SeedTree one_file{{"?", {.content = "?", .rights = {}, .format = SeedFormat::kText}}};
  return !MergeSeed({one_file}, seed, one_file).replaces_earlier;
}

}  // namespace hs
