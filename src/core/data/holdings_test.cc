#include "core/data/holdings.h"

#include <gtest/gtest.h>

#include "core/data/coverage.h"
#include "core/data/holdings_tracker.h"

namespace hs {
namespace {

NodeId HolderId(char name) {
  NodeId id;
  id.bytes[0] = static_cast<std::uint8_t>(name);
  return id;
}

WorldBox Holder(char name, std::optional<Holdings> held, bool present = false) {
  return {.id = HolderId(name),
          .name = {name},
          .present = present,
          .placed = present,
          .holdings = std::move(held)};
}

std::string Awaited(std::vector<WorldBox> boxes) {
  std::string names;
  for (const std::string& name : MissingBoxes({.boxes = std::move(boxes)}, {})) names += name;
  return names;
}

TEST(Holdings, AnAbsentBoxIsAwaitedWhileItMayHideAnObject) {
  const Holdings one{.asked = 1}, two{.asked = 2}, three{.asked = 3};
  const Holdings repaired{.asked = 2, .without = {HolderId('a')}};
  EXPECT_EQ(Awaited({Holder('a', Holdings{})}), "") << "it had nothing";
  EXPECT_EQ(Awaited({Holder('a', one)}), "a");
  EXPECT_EQ(Awaited({Holder('a', std::nullopt)}), "a") << "it may hold anything";
  EXPECT_EQ(Awaited({Holder('a', two)}), "");
  EXPECT_EQ(Awaited({Holder('a', Holdings{.asked = 2, .short_to = 1})}), "a");
  EXPECT_EQ(Awaited({Holder('a', two), Holder('b', two)}), "ab") << "they may hold both copies";
  EXPECT_EQ(Awaited({Holder('a', two), Holder('b', three)}), "");
  EXPECT_EQ(Awaited({Holder('a', two), Holder('b', repaired)}), "") << "b died after repair had replaced a";
  WorldBox reboots = Holder('b', repaired);
  reboots.placed = true;
  EXPECT_EQ(Awaited({Holder('a', two), reboots}), "b");
}

TEST(Holdings, TheRemovalOfABoxCostsACopyUnlessRepairHadReplacedIt) {
  EXPECT_EQ(CopiesAtLeast(AfterRemoval({.asked = 3}, HolderId('a'))), 2U);
  EXPECT_EQ(CopiesAtLeast(AfterRemoval(AfterRemoval({.asked = 3}, HolderId('a')), HolderId('b'))), 1U);
  EXPECT_EQ(CopiesAtLeast(AfterRemoval({.asked = 2, .without = {HolderId('a')}}, HolderId('a'))), 2U);
  EXPECT_EQ(AfterRemoval({}, HolderId('a')), Holdings{});
}

TEST(Holdings, TheTextKeepsAll) {
  const Holdings held{1, 2, 3, {HolderId('a'), HolderId('b')}, 7, 4096, {"a b/c", "d"}};
  EXPECT_EQ(ParseHoldings(ToText(held)), held);
  EXPECT_EQ(ParseHoldings(ToText(Holdings{})), Holdings{});
  EXPECT_EQ(ParseHoldings(""), std::nullopt);
}

class HoldingsTracking : public ::testing::Test {
 protected:
  const DataWorld world_{.self = HolderId('a'),
                         .boxes = {Holder('a', Holdings{}, true), Holder('b', Holdings{}, true),
                                   Holder('c', Holdings{.asked = 2})}};
  const ObjectRecord single_{.name = "single", .copies = 1};
  const ObjectRecord twice_{.name = "twice", .copies = 2};
  HoldingsTracker tracker_;
};

TEST_F(HoldingsTracking, AnObjectThatArrivesDuringALookStaysCovered) {
  EXPECT_TRUE(tracker_.Storing(world_, twice_));
  EXPECT_FALSE(tracker_.Storing(world_, twice_));
  tracker_.BeginLook(world_);
  tracker_.Count(world_, twice_, 2);
  EXPECT_TRUE(tracker_.Storing(world_, single_));
  tracker_.EndLook(world_);
  EXPECT_EQ(CopiesAtLeast(*tracker_.statement()), 1U);
  tracker_.BeginLook(world_);
  tracker_.Count(world_, twice_, 2);
  tracker_.EndLook(world_);
  EXPECT_EQ(tracker_.statement(), (Holdings{.asked = 2, .without = {HolderId('c')}}));
}

TEST_F(HoldingsTracking, ALookThatCannotCountStrengthensNothing) {
  tracker_.BeginLook(world_);
  tracker_.Count(world_, twice_, 1);
  tracker_.EndLook(world_);
  EXPECT_TRUE(tracker_.AwaitsCopies());
  tracker_.BeginLook(world_);
  tracker_.Count(world_, twice_, 0);
  tracker_.EndLook(world_);
  EXPECT_EQ(CopiesAtLeast(*tracker_.statement()), 1U);
}

}  // namespace
}  // namespace hs
