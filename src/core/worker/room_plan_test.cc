#include "core/worker/room_plan.h"

#include <gtest/gtest.h>

#include "core/intent/old_revisions.h"

namespace hs {
namespace {

class RoomPlanTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kMiB = 1 << 20;

  static Digest Layer(int number) { return Digest{{static_cast<std::uint8_t>(number)}}; }
  static ServiceSpec Version(const std::string& name, int number) {
    ServiceSpec spec{.name = name, .command = {"serve"}};
    spec.container.emplace().layers = {{"amd64", {Layer(number)}}};
    spec.container->digest = Layer(number);
    return spec;
  }

  void Store(const Writes& writes) {
    for (const auto& [key, body] : writes) {
      ++stamp_.wall_ms;
      documents_[key] = {key, stamp_, body, {}};
    }
  }
  void Deploy(const std::string& stack, int number, std::uint64_t packed_mib = 70,
              std::uint64_t unpacked_mib = 0) {
    Store(DeployWrites(documents_, {stack, {Version(stack, number)}}, 10));
    sizes_.push_back({Layer(number), packed_mib * kMiB, unpacked_mib * kMiB});
  }
  RoomPlan Plan(std::uint64_t mib, std::uint64_t free_mib, RoomPurpose purpose = RoomPurpose::kUnpack,
                int layer = 99) {
    RoomPlan plan =
        PlanRoom({1, purpose, Layer(layer), mib * kMiB, free_mib * kMiB, 700 * kMiB, sizes_}, facts_);
    Store(plan.writes);
    return plan;
  }
  std::vector<std::uint64_t> Kept(const std::string& stack) {
    std::vector<std::uint64_t> numbers;
    auto stacks = RevisionsOf(documents_);
    for (const Revision& revision : stacks[stack]) numbers.push_back(revision.number);
    return numbers;
  }
  using Numbers = std::vector<std::uint64_t>;

  Documents documents_;
  Stamp stamp_;
  std::vector<BundleSize> sizes_;
  RoomFacts facts_{.documents = documents_, .box = "box1", .may_retire = true};
};

TEST_F(RoomPlanTest, TheOldestLayersGoBeforeAnyRevision) {
  for (int i = 1; i <= 4; ++i) Deploy("shop", i, 70, 70);
  const RoomPlan plan = Plan(70, 10);
  EXPECT_EQ(plan.layers, (std::vector{Layer(1), Layer(2)}));
  EXPECT_EQ(Kept("shop"), (Numbers{4, 3, 2, 1}));
  EXPECT_EQ(plan.answer.bytes, 140 * kMiB);
}

TEST_F(RoomPlanTest, OnlyTheOldestRevisionsThatMakeTheRoomGo) {
  for (int i = 11; i <= 14; ++i) Deploy("tiny", i, 1);
  for (int i = 1; i <= 5; ++i) Deploy("shop", i);
  Plan(70, 40);
  EXPECT_EQ(Kept("shop"), (Numbers{5, 4, 3, 2}));
  EXPECT_EQ(Kept("tiny").size(), 4U);
  const auto retired = RetiredRevisions(documents_, "shop");
  ASSERT_EQ(retired.size(), 1U);
  EXPECT_EQ(retired[0].cause, "to free disk space on box1");
  EXPECT_EQ(retired[0].bundles, std::vector{Layer(1).Prefix64()});
}

TEST_F(RoomPlanTest, WhatRunsAndTheRollbackStay) {
  for (int i = 1; i <= 5; ++i) Deploy("shop", i);
  facts_.running = {HashOf(Version("shop", 1))};
  Plan(130, 10);
  EXPECT_EQ(Kept("shop"), (Numbers{5, 4, 1}));
}

TEST_F(RoomPlanTest, NothingGoesForWhatCannotFit) {
  for (int i = 1; i <= 4; ++i) Deploy("shop", i, 70, 70);
  for (const auto& [mib, purpose] : {std::pair{400, RoomPurpose::kUnpack}, {300, RoomPurpose::kUpload}}) {
    const RoomPlan plan = Plan(mib, 10, purpose);
    EXPECT_TRUE(plan.layers.empty() && plan.bundles.empty() && plan.writes.empty()) << mib;
    EXPECT_NE(plan.answer.obstacle, "");
  }
}

TEST_F(RoomPlanTest, ABoxThatWasAwayDeletesNoRevisionYetAndFetchesNoOldOne) {
  for (int i = 1; i <= 4; ++i) Deploy("shop", i);
  EXPECT_TRUE(Plan(70, 10, RoomPurpose::kFetch, 1).answer.declined);
  facts_.may_retire = false;
  EXPECT_TRUE(Plan(70, 10).writes.empty());
}

TEST_F(RoomPlanTest, AnUploadThatWaitsForItsDeployStays) {
  sizes_ = {{Layer(1), 70 * kMiB}, {Layer(2), 70 * kMiB}, {Layer(3), 70 * kMiB, 0, true}};
  facts_.awaited = {Layer(2)};
  EXPECT_EQ(Plan(70, 10).bundles, std::vector{Layer(1)});
}

TEST_F(RoomPlanTest, APushedImageGoesWithItsRevisionUnlessItWasPushedAgain) {
  const auto push = [&](int i) {
    const std::string name = "shop:" + std::to_string(i);
    Store({ImageNote(name).Write({name, Layer(i), "amd64", {Layer(i)}, "{}"})});
  };
  for (int i = 1; i <= 5; ++i) {
    push(i);
    Deploy("shop", i);
  }
  push(1);
  Plan(70, 40);
  EXPECT_EQ(Kept("shop"), (Numbers{5, 4, 3, 1}));
  EXPECT_TRUE(ImageNote("shop:1").In(documents_));
  EXPECT_FALSE(ImageNote("shop:2").In(documents_));
}

}  // namespace
}  // namespace hs
