#include "core/data/s3_conditions.h"

#include <gtest/gtest.h>

namespace hs::s3 {
namespace {

TEST(S3Conditions, AnEtagCountsBeforeADate) {
  constexpr std::string_view kThen = "Fri, 24 May 2013 00:00:00 GMT",
                             kBefore = "Thu, 23 May 2013 23:59:59 GMT";
  const auto judge = [](const Conditions& conditions) {
    return JudgeConditions(conditions, "e", 1369353600);
  };
  EXPECT_EQ(judge({}), ConditionVerdict::kGoOn);
  EXPECT_EQ(judge({.match = "\"x\", \"e\"", .unmodified_since = kBefore}), ConditionVerdict::kGoOn);
  EXPECT_EQ(judge({.match = "W/\"e\""}), ConditionVerdict::kFailed);
  EXPECT_EQ(judge({.unmodified_since = kBefore}), ConditionVerdict::kFailed);
  EXPECT_EQ(judge({.unmodified_since = kThen}), ConditionVerdict::kGoOn);
  EXPECT_EQ(judge({.none_match = "W/\"e\"", .modified_since = kBefore}), ConditionVerdict::kNotModified);
  EXPECT_EQ(judge({.modified_since = kThen}), ConditionVerdict::kNotModified);
  EXPECT_EQ(judge({.modified_since = kBefore}), ConditionVerdict::kGoOn);
  EXPECT_EQ(judge({.modified_since = "yesterday"}), ConditionVerdict::kGoOn);
}

}  // namespace
}  // namespace hs::s3
