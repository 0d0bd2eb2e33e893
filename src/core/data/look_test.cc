#include "core/data/look.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

DataWorld ThreeBoxesWith(std::size_t present) {
  DataWorld world;
  for (const char* name : {"a", "b", "c"}) {
    world.boxes.push_back({.name = name, .present = world.boxes.size() < present});
    world.boxes.back().id.bytes[0] = static_cast<std::uint8_t>(world.boxes.size());
  }
  world.self = world.boxes[0].id;
  return world;
}

TEST(Look, AFolderIsWeakenedOnlyWhereEveryReaderLearnsOfIt) {
  const ObjectRecord weaker{.name = "f/new", .copies = 2};
  EXPECT_FALSE(CheckWeakening(ThreeBoxesWith(2), weaker, {}, {".folders/f/3"}));
  EXPECT_TRUE(CheckWeakening(ThreeBoxesWith(3), weaker, {}, {".folders/f/5"}));
  EXPECT_TRUE(CheckWeakening(ThreeBoxesWith(2), weaker, {}, {".folders/f/2", ".folders/f/3"}));
  EXPECT_TRUE(CheckWeakening(ThreeBoxesWith(2), weaker, {}, {}));
}

TEST(Look, ThreeCopiesAreWholeOnTheLastOfThreeBoxes) {
  EXPECT_TRUE(CheckWhole(ThreeBoxesWith(1), "f/", {}, 3, "list", {".folders/f/3"}));
  EXPECT_FALSE(CheckWhole(ThreeBoxesWith(1), "f/", {}, 3, "list", {".folders/f/2", ".folders/f/3"}));
}

TEST(Look, ARemovalOrASilentHolderMakesAllBoxesBeAsked) {
  const ObjectRecord there;
  const ObjectRecord removed{.kind = ObjectKind::kRemoved};
  EXPECT_TRUE(EndsLook(&there, true));
  EXPECT_FALSE(EndsLook(&there, false));
  EXPECT_FALSE(EndsLook(&removed, true));
  EXPECT_FALSE(EndsLook(nullptr, true));
}

}  // namespace
}  // namespace hs
