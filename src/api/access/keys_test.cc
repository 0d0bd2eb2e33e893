// Steps to new keys: who may ask for them, and what a box passes on.
#include <gtest/gtest.h>

#include "api/call_test.h"

namespace hs {
namespace {

TEST(Keys, ABoxPassesOnWhatItWasAsked) {
  const NodeView view = TestView();
  const ApiResult asked = Ask(view, "POST", "/v1/keys/n2", R"({"work":"take","keys":"ab12","from":"n3"})");
  const auto* step = std::get_if<ChangeKeysCommand>(&asked);
  ASSERT_NE(step, nullptr) << Body(asked);
  EXPECT_EQ(step->node, TestNode(2));
  EXPECT_EQ(step->from, TestNode(3));
  ChangeKeysCommand given = *step;
  given.given = "secret";
  const Who node{"node 3", Access::kRead, true};
  const ApiResult passed = Ask(view, "POST", "/v1/keys/" + TestNode(2).Hex(), ChangeKeysText(given), node);
  const auto* taken = std::get_if<ChangeKeysCommand>(&passed);
  ASSERT_NE(taken, nullptr) << Body(passed);
  EXPECT_EQ(taken->work, KeyWork::kTake);
  EXPECT_EQ(taken->keys, "ab12");
  EXPECT_EQ(taken->given, "secret");
}

TEST(Keys, PeopleGiveNoKeysAndReadersAskForNothing) {
  const NodeView view = TestView();
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/keys/n2", R"({"work":"take","given":"mine"})")), 403);
  const Who reader{"reader", Access::kRead};
  EXPECT_EQ(StatusOf(Ask(view, "GET", "/v1/keys/n2", "", reader)), 403);
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/keys/n2", R"({"work":"steal"})")), 400);
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/keys/nobody", R"({"work":"draw"})")), 404);
}

}  // namespace
}  // namespace hs
