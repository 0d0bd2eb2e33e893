#include "core/observation/call_tracker.h"

#include <gtest/gtest.h>

#include <string>

namespace hs {
namespace {

TEST(CallTracker, ARateIsTheMeanOfTwentySecondsAndEndsWithTheTraffic) {
  CallTracker tracker;
  Time now = Time{} + 1h;
  const CallPair pair{"web", "db"};
  // An open connection is counted in steps.
  for (int round = 0; round < 40; ++round)
    tracker.Take(now += 1s, 1s, {{pair, {.sent_bytes = round % 5 == 0 ? 500U : 0U, .open = 3}}});
  EXPECT_EQ(tracker.rates(), (std::vector<CallLoad>{{"web", "db", 100, 0, 0, 0, 3}}));
  tracker.Take(now += 20s, 20s, {});
  EXPECT_TRUE(tracker.rates().empty());
  EXPECT_EQ(tracker.totals().at(pair), CallTotals{.sent_bytes = 4000});
  tracker.Take(now += 1h, 1h, {});
  EXPECT_TRUE(tracker.totals().empty());
}

TEST(CallTracker, PairsBeyondTheLimitAreAddedUp) {
  CallTracker tracker;
  CallTotalsByPair news;
  for (std::size_t i = 0; i < kCallsOfBoxMax + 9; ++i) news[{"web", std::to_string(i)}].sent_bytes = 1;
  tracker.Take(Time{} + 1h, 1s, news);
  EXPECT_EQ(tracker.totals().size(), kCallsOfBoxMax);
  EXPECT_EQ(tracker.totals().at({}).sent_bytes, 10u);
}

TEST(CallTracker, ASumKeepsTheHeaviestPairsAndAllBytes) {
  std::vector<CallLoad> sum = {{"a", "db", 1}, {"c", "db", 2}};
  AddCalls(sum, {{"b", "db", 4}, {"c", "db", 8}});
  EXPECT_EQ(sum, (std::vector<CallLoad>{{"a", "db", 1}, {"b", "db", 4}, {"c", "db", 10}}));
  std::vector<CallLoad> many;
  for (std::size_t i = 0; i < kCallsOfSumMax - 2; ++i) many.push_back({"x", std::to_string(100000 + i), 5});
  AddCalls(sum, many);
  ASSERT_EQ(sum.size(), kCallsOfSumMax);
  EXPECT_EQ(sum[0], (CallLoad{"", "", 5}));
  EXPECT_EQ(sum[1].from, "c");
}

}  // namespace
}  // namespace hs
