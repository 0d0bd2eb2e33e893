#include "core/helper/life.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

using enum HelperState;

class HelperLives : public testing::Test {
 protected:
  HelperStep After(Duration wait, HelperState seen, bool child_runs = false) {
    return life_.Step(now_ += wait, seen, child_runs);
  }
  Duration UntilStart() {
    const Time begin = now_;
    for (Duration wait{}; !After(wait, kAbsent).start && now_ < begin + 1min;) wait = 10ms;
    life_.Started(now_, true);
    return now_ - begin;
  }

  Time now_{1000h};
  HelperLife life_;
};

TEST_F(HelperLives, OneThatRunsIsAdoptedAndItsEndIsReportedOnce) {
  EXPECT_EQ(After(0s, kServing), HelperStep{});
  EXPECT_EQ(After(1s, kAbsent), (HelperStep{.ended = true, .start = true}));
  EXPECT_EQ(After(1s, kAbsent), HelperStep{.start = true});
}

TEST_F(HelperLives, StartsBackOffUntilItServesAndLasts) {
  for (const Duration wait : {0ms, 250ms, 500ms, 1000ms, 2000ms, 4000ms, 8000ms, 10000ms, 10000ms}) {
    EXPECT_EQ(UntilStart(), wait);
    After(0s, kServing);
  }
  UntilStart();
  After(2s, kRunning);
  EXPECT_EQ(UntilStart(), 8s) << "it lasted, and never served";
  After(2s, kServing);
  EXPECT_EQ(UntilStart(), 0s);
  EXPECT_EQ(life_.starts(), 1);
  EXPECT_EQ(UntilStart(), 250ms);
  life_.Reset();
  EXPECT_EQ(UntilStart(), 0s);
}

TEST_F(HelperLives, AFailedStartBacksOffAndIsNoEnd) {
  life_.Started(now_, false);
  EXPECT_EQ(After(100ms, kAbsent), HelperStep{});
  EXPECT_EQ(After(150ms, kAbsent), HelperStep{.start = true});
}

TEST_F(HelperLives, AChildHoldsBackTheNextStartOnlyUntilItHasServed) {
  UntilStart();
  EXPECT_EQ(After(1min, kAbsent, true), HelperStep{});
  After(0s, kServing, true);
  EXPECT_TRUE(After(1s, kAbsent, true).start) << "it has handed over to a process that has ended";
}

TEST_F(HelperLives, SilenceWithoutABreakAndUnfitnessReplaceIt) {
  After(0s, kSilent);
  EXPECT_EQ(After(7s, kSilent), HelperStep{});
  After(0s, kServing);
  After(1s, kSilent);
  EXPECT_EQ(After(7s, kSilent), HelperStep{});
  EXPECT_EQ(After(1s, kSilent), (HelperStep{.stop = true, .start = true}));
  life_.Started(now_, true);
  EXPECT_EQ(After(0s, kSilent), HelperStep{});
  EXPECT_EQ(After(0s, kUnfit), HelperStep{.stop = true}) << "a replacement backs off too";
}

TEST_F(HelperLives, ThePauseCountsFromTheEnd) {
  life_ = HelperLife(500ms);
  EXPECT_EQ(UntilStart(), 0s);
  After(1h, kServing);
  EXPECT_EQ(UntilStart(), 500ms);
}

}  // namespace
}  // namespace hs
