#include "core/data/put.h"

#include <gtest/gtest.h>

#include "core/data/name_leases.h"

namespace hs {
namespace {

DataWorld WorldOfBoxes(std::uint8_t count) {
  DataWorld world;
  for (std::uint8_t i = 1; i <= count; ++i) {
    world.boxes.push_back({.name = "box" + std::to_string(i)});
    world.boxes.back().id.bytes[0] = i;
  }
  world.self = world.boxes.front().id;
  return world;
}

TEST(Put, NeedsTheCopiesAskedForOrOneOnEachBox) {
  DataWorld world = WorldOfBoxes(3);
  EXPECT_EQ(CopiesNeeded({.name = "a", .copies = 2}, world), 2U);
  EXPECT_EQ(CopiesNeeded({.name = "a", .copies = 9}, world), 3U);
  EXPECT_EQ(CopiesNeeded({.name = ".parts/0/1", .copies = 9}, world), 3U);
  EXPECT_EQ(CopiesNeeded({.name = ".keys/a", .copies = 5}, world), 2U);
  world.boxes[1].present = world.boxes[2].present = false;
  EXPECT_EQ(CheckCopies({.name = "a"}, 1, world, "").error().message,
            "'a' has only 1 of 2 copies: box2 does not answer; box3 does not answer");
  world.boxes[1].placed = world.boxes[2].placed = false;
  EXPECT_TRUE(CheckCopies({.name = "a"}, 1, world, "")) << "the cluster has given those boxes up";
}

TEST(Put, TheNextBoxStandsInForOneThatRefuses) {
  PutTracker tracker({.name = "a"}, false, WorldOfBoxes(4));
  const auto first = tracker.NextRound();
  ASSERT_EQ(first.size(), 2U);
  tracker.Answered(first[1], std::nullopt);
  const auto second = tracker.NextRound();
  ASSERT_EQ(second.size(), 1U);
  tracker.Answered(second[0], std::nullopt);
  EXPECT_TRUE(tracker.NextRound().empty());
  EXPECT_EQ(tracker.copies(), 2U);
}

TEST(Put, TheFirstHolderAloneDecidesAPutIfAbsent) {
  PutTracker tracker({.name = "a"}, true, WorldOfBoxes(4));
  const auto first = tracker.NextRound();
  ASSERT_EQ(first.size(), 1U);
  tracker.Answered(first[0], ObjectRecord{.name = "a", .version = {1, 0}});
  EXPECT_TRUE(tracker.NextRound().empty());
  EXPECT_TRUE(tracker.better());
}

TEST(NameLeases, OneWriterHasANameUntilItReleasesItOrDies) {
  NameLeases leases;
  const Time start{};
  EXPECT_TRUE(leases.Take(start, "a", "one"));
  EXPECT_TRUE(leases.Take(start, "a", "one")) << "the answer was lost";
  leases.Release("a", "two");
  EXPECT_FALSE(leases.Take(start, "a", "two"));
  leases.Release("a", "one");
  EXPECT_TRUE(leases.Take(start, "a", "two"));
  EXPECT_TRUE(leases.Take(start + NameLeases::kTerm, "a", "three"));
}

}  // namespace
}  // namespace hs
