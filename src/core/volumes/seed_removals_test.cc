#include "core/volumes/seed_removals.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

SeedTree SeedWith(const std::map<std::string, std::string>& files) {
  SeedTree tree;
  for (const auto& [path, text] : files) tree[path] = {.content = text, .format = SeedFormat::kText};
  return tree;
}

TEST(SeedRemovals, NameWhatIsLostAndNotWhatIsRenamedOrKept) {
  using Files = std::vector<std::string>;
  const SeedTree before = SeedWith({{"index", "i"}, {"a", "x"}, {"b", "x"}});
  EXPECT_EQ(FilesLostBy({before}, SeedWith({{"index", "x"}}), {}), (Files{"a", "b"}));
  EXPECT_EQ(FilesLostBy({before}, SeedWith({{"index", "i"}, {"c", "x"}}), {}).size(), 1U)
      << "one was renamed";
  EXPECT_EQ(FilesLostBy({before}, SeedWith({{"index", "i"}}), {"a"}), Files{"b"});
  EXPECT_EQ(FilesLostBy({before}, SeedWith({{".gitkeep", ""}}), {}), Files{})
      << "an empty folder removes nothing";
  EXPECT_TRUE(IsEmptySeed(SeedWith({{".gitkeep", ""}})));
  EXPECT_FALSE(IsEmptySeed(before));
}

}  // namespace
}  // namespace hs
