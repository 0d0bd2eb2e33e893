#include "core/membership/lateness.h"

#include <gtest/gtest.h>

#include "core/membership/mini_network.h"

namespace hs {
namespace {

constexpr Time kLatenessStart{1h};

TEST(Lateness, OneSleepCountsForNothingAndSleepsInARowAreStarvation) {
  Lateness lateness({}, kLatenessStart);
  lateness.Woke(kLatenessStart + 60s, 60s);
  EXPECT_EQ(lateness.value(), 0ms);
  lateness.Woke(kLatenessStart + 62s, 1500ms);
  EXPECT_EQ(lateness.value(), 1500ms) << "the shorter of the two";
  EXPECT_TRUE(lateness.starved());
  lateness.Woke(kLatenessStart + 83s, 20s);
  lateness.Woke(kLatenessStart + 104s, 20s);
  EXPECT_EQ(lateness.value(), Lateness::kStarvedMax);

  for (Duration after = 1s; after <= 10s; after += 1s) lateness.Woke(kLatenessStart + 104s + after, 0ms);
  EXPECT_EQ(lateness.value(), 0ms) << "ten seconds on time";
  lateness.Woke(kLatenessStart + 120s, 5s);
  EXPECT_EQ(lateness.value(), 0ms) << "it was awake for long before this sleep";
}

TEST(Lateness, LateAnswersCountFromThreeMembersOn) {
  Lateness lateness({}, kLatenessStart);
  std::uint32_t sequence = 0;
  Time now = kLatenessStart;
  const auto answers = [&](int member, Duration after) {
    lateness.Overdue(++sequence, MiniNetwork::IdOf(member), now);
    lateness.Answered(now += after, MiniNetwork::IdOf(member), sequence);
  };
  for (int i = 0; i < 3; ++i) answers(1, 900ms);
  answers(2, 400ms);
  EXPECT_EQ(lateness.value(), 0ms) << "two slow members must not hide the loss of others";
  lateness.Overdue(++sequence, MiniNetwork::IdOf(3), now - 1s);
  lateness.Answered(now, MiniNetwork::IdOf(4), sequence);
  EXPECT_EQ(lateness.value(), 0ms) << "a relay's answer comes after the timeout in any case";
  answers(3, 500ms);
  EXPECT_EQ(lateness.value(), 200ms) << "half of the quickest round trip";
  for (const int member : {4, 5, 6}) answers(member, 1500ms);
  EXPECT_EQ(lateness.value(), Tunables{}.late_wake) << "a node that runs on time must notice a cut in time";
}

TEST(Lateness, AnswersThatWaitedThroughASleepAreNotLate) {
  Lateness lateness({}, kLatenessStart);
  for (std::uint32_t i = 1; i <= 3; ++i)
    lateness.Overdue(i, MiniNetwork::IdOf(static_cast<int>(i)), kLatenessStart);
  lateness.Woke(kLatenessStart + 4s, 3s);
  for (std::uint32_t i = 1; i <= 3; ++i)
    lateness.Answered(kLatenessStart + 4s, MiniNetwork::IdOf(static_cast<int>(i)), i);
  EXPECT_EQ(lateness.value(), 0ms);
}

}  // namespace
}  // namespace hs
