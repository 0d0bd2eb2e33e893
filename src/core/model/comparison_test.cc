#include "core/model/comparison.h"

#include <gtest/gtest.h>

#include "core/model/answer_table.h"

namespace hs {
namespace {

TEST(Comparison, GivesTheChancesOfFishersTest) {
  EXPECT_NEAR(ChanceOfWorse({4, 4}, {0, 4}), 1.0 / 70, 1e-7) << "the lady tasting tea";
  EXPECT_NEAR(ChanceOfWorse({3, 4}, {1, 4}), 17.0 / 70, 1e-6);
  EXPECT_NEAR(ChanceOfWorse({3, 3}, {0, 77}), 1.0 / 82160, 1e-10);
  EXPECT_EQ(ChanceOfWorse({5, 10}, {10, 20}), 1) << "alike";
  EXPECT_EQ(ChanceOfWorse({5, 5}, {0, 0}), 1) << "nothing to compare with";
  EXPECT_EQ(ChanceOfWorse({900'000, 1'000'000}, {0, 1'000'000}), 0);
}

TEST(Comparison, SlowBeginsThreeClassesAboveTheMedian) {
  AnswerCounts counts;
  EXPECT_EQ(SlowClass(counts, {}), kTimeClasses);
  counts.timed[TimeClassOf(15ms)] = 6;
  counts.timed[TimeClassOf(5s)] = 4;
  EXPECT_EQ(StartOfClass(SlowClass(counts, {})), 100ms);
  EXPECT_EQ(StartOfClass(SlowClass(counts, {.slower = 100})), 1s);
  EXPECT_EQ(SlowOf(counts, SlowClass(counts, {})).bad, 4U);
}

TEST(AnswerTable, SumsByTimeAndForgetsAfterTenMinutes) {
  AnswerTable table;
  const Time start = Time{} + 1h;
  const ReplicaSample sample{ReplicaId{1}, "web", SpecHash{7}, {.requests = 10, .errors = 1}};
  for (int second = 1; second <= 100; ++second) table.Take(start + second * 1s, {{sample}});
  EXPECT_EQ(table.Sum(SpecHash{7}, start).requests, 1000U);
  EXPECT_EQ(table.Sum(SpecHash{7}, start + 90s, start + 95s).errors, 5U);
  EXPECT_EQ(table.Sum(SpecHash{9}, start).requests, 0U);
  table.Take(start + 20min, {});
  EXPECT_EQ(table.Find(ReplicaId{1}), nullptr);
}

TEST(AnswerTable, ARequestIsOverdueOnlyIfTooFewHaveEndedSince) {
  AnswerTable table;
  const Time start = Time{} + 1h;
  table.Take(start, {{{.replica = ReplicaId{1}, .waiting = 3}}});
  table.Take(start + 1s, {{{.replica = ReplicaId{1}, .counts = {.requests = 1}, .waiting = 5}}});
  EXPECT_EQ(table.Find(ReplicaId{1})->Overdue(1s), 2U);
  EXPECT_EQ(table.Find(ReplicaId{1})->Overdue(2s), 0U);
}

}  // namespace
}  // namespace hs
