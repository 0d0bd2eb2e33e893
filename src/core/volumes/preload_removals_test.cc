#include "core/volumes/preload_removals.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

PreloadTree PreloadWith(const std::map<std::string, std::string>& files) {
  PreloadTree tree;
  for (const auto& [path, text] : files) tree[path] = {.content = text, .format = PreloadFormat::kText};
  return tree;
}

TEST(PreloadRemovals, NameWhatIsLostAndNotWhatIsRenamedOrKept) {
  using Files = std::vector<std::string>;
  const PreloadTree before = PreloadWith({{"index", "i"}, {"a", "x"}, {"b", "x"}});
  EXPECT_EQ(FilesLostBy({before}, PreloadWith({{"index", "x"}}), {}), (Files{"a", "b"}));
  EXPECT_EQ(FilesLostBy({before}, PreloadWith({{"index", "i"}, {"c", "x"}}), {}).size(), 1U)
      << "one was renamed";
  EXPECT_EQ(FilesLostBy({before}, PreloadWith({{"index", "i"}}), {"a"}), Files{"b"});
  EXPECT_EQ(FilesLostBy({before}, PreloadWith({{".gitkeep", ""}}), {}), Files{})
      << "an empty folder removes nothing";
  EXPECT_TRUE(IsEmptyPreload(PreloadWith({{".gitkeep", ""}})));
  EXPECT_FALSE(IsEmptyPreload(before));
}

}  // namespace
}  // namespace hs
