#include "core/health/timer_watch.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

class TimerWatchTest : public testing::Test {
 protected:
  using State = TimerWatch::State;

  // Before each datagram the two clocks advance by these amounts.
  State Receive(int count, Duration own, Duration senders) {
    for (int i = 0; i < count; ++i)
      watch_.RecordDatagram(now_ += own, NodeId{{2}}, sent_ms_ += ToMs(senders));
    return watch_.state();
  }

  Time now_{1h};
  WallMs sent_ms_ = 1'700'000'000'000;
  TimerWatch watch_{now_};
};

TEST_F(TimerWatchTest, ABoxWithoutTicksSaysSoAndFallsSilentWhetherItsClockRunsOrNot) {
  for (const Duration own : {500ms, 0ms}) {
    EXPECT_EQ(Receive(28, own, 500ms), State::kRunning);
    EXPECT_EQ(Receive(4, own, 500ms), State::kStalled);
    EXPECT_EQ(Receive(6, own, 500ms), State::kSilent);
    watch_.RecordTick(now_);
    EXPECT_EQ(watch_.state(), State::kRunning);
  }
}

TEST_F(TimerWatchTest, TheBacklogOfAPauseIsNoStall) {
  now_ += 10min;
  EXPECT_EQ(Receive(1200, 1ms, 500ms), State::kRunning);
}

TEST_F(TimerWatchTest, TheBacklogOfAPauseIsNoStallAfterOverdueTicksEither) {
  for (const int read_first : {0, 3}) {
    now_ += 30s;
    Receive(read_first, 1ms, 500ms);
    watch_.RecordTick(now_);
    watch_.RecordTick(now_ += 1ms);
    EXPECT_EQ(Receive(60, 1ms, 500ms), State::kRunning);
  }
  watch_.RecordTick(now_ += 5s);
  EXPECT_EQ(Receive(32, 0ms, 500ms), State::kStalled) << "a clock that stops later";
}

TEST_F(TimerWatchTest, TheBacklogsOfPausesAddUp) {
  for (const Duration pause : {60s, 9s, 9s}) watch_.RecordTick(now_ += pause);
  EXPECT_EQ(Receive(2 * 78, 1ms, 500ms), State::kRunning);
}

TEST_F(TimerWatchTest, AClockThatStopsRightAfterALongPauseIsFoundWithinMinutes) {
  watch_.RecordTick(now_ += 1h);
  EXPECT_EQ(Receive(320, 0ms, 1s), State::kSilent);
}

TEST_F(TimerWatchTest, ASenderWhoseClockJumpsCausesNoStall) {
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(Receive(1, 1ms, 24h), State::kRunning);
    EXPECT_EQ(Receive(1, 1ms, -24h), State::kRunning);
  }
}

TEST_F(TimerWatchTest, ABusyBoxWhoseTicksAreSecondsLateIsNotStalled) {
  for (int i = 0; i < 10; ++i) {
    while (now_ < watch_.NextDeadline() + 8s) ASSERT_EQ(Receive(1, 10ms, 10ms), State::kRunning);
    watch_.RecordTick(now_);
  }
}

}  // namespace
}  // namespace hs
