#include "core/control/surge.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/control/limit.h"

namespace hs {
namespace {

TEST(Surge, OnlySlowSteadyAnswersBehindAGrowingQueueMeanFull) {
  using enum Surge::Verdict;
  struct Row {
    const char* why;
    double residence;
    double queue_growth;  // with each look
    std::vector<double> answers;
    std::vector<Surge::Verdict> verdicts;
  };
  const Row rows[] = {
      {"ten times the capacity", 0.04, 45, {3, 5, 5, 5, 5}, {kHold, kHold, kHold, kFull, kNone}},
      {"as quick as in calm", 0.04, 45, {3, 18, 36}, {kHold, kDouble, kDouble}},
      {"pages that are somewhat slower", 0.04, 45, {3, 8, 8, 8}, {kHold, kHold, kHold, kDouble}},
      {"a burst", 0.04, -5, {3, 5, 5, 5}, {kHold, kNone, kNone, kNone}},
      {"answers in lumps", 0.04, 45, {3, 8, 0, 8}, {kHold, kHold, kNone, kNone}},
      {"slow in calm too", 0.3, 45, {0, 1}, {kNone, kNone}},
  };
  for (const Row& row : rows) {
    Surge surge;
    SurgeTick tick{.seconds = 0.1, .queued = 100, .limit = 8, .residence = row.residence};
    std::vector<Surge::Verdict> verdicts;
    for (const double answers : row.answers) {
      tick.completed = answers;
      tick.queued += row.queue_growth;
      verdicts.push_back(surge.Step(tick));
      if (verdicts.back() == kDouble) tick.limit *= 2;
    }
    EXPECT_EQ(verdicts, row.verdicts) << row.why;
  }
}

TEST(Surge, SlowerPagesThatLookedLikeAnOverloadAreLetInAgainWithinASecond) {
  ConcurrencyLimit limit;
  Time now{1s};
  for (int i = 0; i < 60; ++i) limit.Step(now += 100ms, {.completed = 4, .inside = 1});
  // The replica has room for any number, and each takes eight times as long as in calm.
  int closed_looks = 0;
  for (int i = 1; i <= 50; ++i) {
    const double inside = limit.limit();
    limit.Step(now += 100ms,
               {.completed = inside / 2, .inside = inside, .waiting = true, .queued = 50.0 * i});
    closed_looks += !limit.open();
  }
  EXPECT_GT(closed_looks, 0) << "the case is not the one that is meant";
  EXPECT_LE(closed_looks, 10);
}

}  // namespace
}  // namespace hs
