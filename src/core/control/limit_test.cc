#include "core/control/limit.h"

#include <gtest/gtest.h>

#include "base/prng.h"

namespace hs {
namespace {

TEST(ConcurrencyLimit, AFewLateAnswersDoNotCutItBelowWhatTheCalmNeeds) {
  ConcurrencyLimit limit;
  Time now{1s};
  // Three workers are busy.
  for (int i = 0; i < 600; ++i, now += 100ms)
    limit.Step(now, {.answers = {1.5, 0.3, 0.3}, .inside = 3, .usual = 0.2});
  for (int i = 0; i < 4; ++i, now += 100ms)
    limit.Step(now, {.answers = {1, 0.2, 0.9}, .inside = 8, .queued = 5, .usual = 0.2});
  ASSERT_FALSE(limit.open());
  EXPECT_GE(limit.limit(), 7U);
}

TEST(ConcurrencyLimit, OneTimelyAnswerDoesNotLetAWholeStormIn) {
  ConcurrencyLimit limit;
  Time now{1s};
  const std::uint32_t calm = limit.Step(now, {.inside = 2, .usual = 0.8});
  limit.Step(now += 100ms, {.answers = {1, 0.8, 0.8}, .inside = 8, .queued = 10, .usual = 0.8});
  for (int i = 0; i < 30; ++i) limit.Step(now += 100ms, {.inside = 8, .queued = 100, .usual = 0.8});
  EXPECT_EQ(limit.limit(), calm);
}

TEST(ConcurrencyLimit, ClientsThatAFastReplicaServesInMillisecondsNeverWait) {
  ConcurrencyLimit limit;
  Time now{1s};
  // 64 clients in a closed loop. The door's CPU is what is short: 10,000 a second, however many are inside.
  for (int i = 0; i < 600; ++i, now += 100ms)
    ASSERT_GE(limit.Step(now, {.answers = {1000, 0, 6.4}, .inside = 64, .usual = 0.001}), 64U) << i;
}

TEST(ConcurrencyLimit, AGapInTheReadingsAndNonsenseKeepItInBounds) {
  ConcurrencyLimit limit;
  Prng random(7);
  Time now{1s};
  const auto any = [&] { return random.Below(3) == 0 ? 0 : random.Unit() * (random.Below(2) ? 20 : 1e5); };
  for (int i = 0; i < 20000; ++i) {
    now += std::chrono::milliseconds(random.Below(5) == 0 ? random.Below(100000) : random.Below(200));
    limit.Step(now, {{any(), any(), any()}, any(), any(), any()});
    ASSERT_GE(limit.limit(), 2U);
    ASSERT_LE(limit.limit(), kLimitMax);
  }
}

}  // namespace
}  // namespace hs
