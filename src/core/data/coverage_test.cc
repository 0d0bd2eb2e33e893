#include "core/data/coverage.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

std::string MarkerName(std::string name, std::uint32_t copies) {
  return MarkerFor({.name = std::move(name), .copies = copies}).value_or(ObjectRecord{}).name;
}

TEST(Coverage, AFolderHasAsFewCopiesAsItsWeakestObject) {
  const std::vector<std::string> markers{MarkerName("scratch/a/b", 1), MarkerName("scratch/c", 3),
                                         MarkerName("safe/a", 3), MarkerName("many/a", 9),
                                         MarkerName("loose", 4)};
  EXPECT_EQ(FewestCopies("scratch/z", markers), 1U);
  EXPECT_EQ(FewestCopies("safe/", markers), 3U);
  EXPECT_EQ(FewestCopies("sa", markers), 3U);
  EXPECT_EQ(FewestCopies("s", markers), 1U) << "both folders begin so";
  EXPECT_EQ(FewestCopies("", markers), 1U);
  EXPECT_EQ(FewestCopies("loose", markers), 4U);
  EXPECT_EQ(FewestCopies("many/", markers), kMarkerCopies) << "more boxes could hide a marker";
  EXPECT_EQ(FewestCopies("unmarked/", markers), 2U);
  EXPECT_EQ(FewestCopies(".jobs/", markers), 2U);
}

TEST(Coverage, TheMarkerOfALongFolderIsAGoodName) {
  std::string folder = "x";
  for (int i = 0; i < 500; ++i) folder += "ü";
  const std::string marker = MarkerName(folder + "/a", 1);
  EXPECT_TRUE(CheckObjectName(marker.substr(1)));
  EXPECT_TRUE(marker.starts_with(MarkersBelow(folder + "/")));
  EXPECT_EQ(FewestCopies(folder, {marker}), 1U);
}

TEST(Coverage, TheErrorNamesSilentAndUnheardBoxes) {
  DataWorld world;
  for (const char* name : {"here", "silent", "unheard", "left"}) {
    world.boxes.push_back({.name = name});
    world.boxes.back().id.bytes[0] = static_cast<std::uint8_t>(world.boxes.size());
  }
  world.boxes[1].present = world.boxes[3].present = false;
  world.boxes[3].left = true;
  const auto missing = MissingBoxes(world, {world.boxes[2].id});
  EXPECT_TRUE(CheckCoverage(missing, 3, "list"));
  const auto whole = CheckCoverage(missing, 2, "list");
  ASSERT_FALSE(whole);
  EXPECT_EQ(whole.error().reaction, Reaction::kRetryLater);
  EXPECT_NE(whole.error().message.find("(silent, unheard)"), std::string::npos);
}

}  // namespace
}  // namespace hs
