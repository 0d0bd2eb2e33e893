#include "core/control/request_kinds.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(RequestKinds, TheQuickestAnswersOfABurstDoNotBecomeTheNorm) {
  RequestKinds kinds;
  Time now{1s};
  const auto normal_after = [&](double answers, double seconds_each, double open) {
    KindsTick tick;
    tick.inside = open;
    tick.kinds["1"] = {.open = open};
    tick.kinds["1"].prompt = answers;
    tick.kinds["1"].seconds = answers * seconds_each;
    const AnswerTimes work = kinds.Step(now += 1s, tick, false).answers;
    return work.normal / std::max(1.0, work.count);
  };
  for (int i = 0; i < 40; ++i) normal_after(1, 1, 1);
  normal_after(0, 0, 100);
  EXPECT_NEAR(normal_after(70, 0.45, 30), 1, 0.01);
  EXPECT_LT(normal_after(300, 0.1, 30), 0.2) << "a version that is really quicker";
}

TEST(RequestKinds, RequestsThatCameWithoutAKindAndStayGetPlaces) {
  RequestKinds kinds;
  Time now{1s};
  const auto run = [&](const KindsTick& tick) {
    for (int i = 0; i < 9; ++i) kinds.Step(now += 100ms, tick);
    return kinds.Step(now += 100ms, tick);
  };
  EXPECT_TRUE(run({.untimed = 100, .inside = 20}).plain);
  EXPECT_EQ(run({.kinds = {{"4", {.open = 500}}}, .inside = 128, .queued = 500}).places, 128);
}

TEST(RequestKinds, AQuickAnswerAmidTheBacklogOfAPortProvesNoLongPoll) {
  RequestKinds kinds;
  Time now{1s};
  KindsTick tick{.kinds = {{"1", {.open = 60, .timed = 0.1}}}, .inside = 8, .queued = 52};
  for (int look = 0; look < 90; ++look) {
    KindTick& page = tick.kinds["1"];
    page.prompt = look == 55;
    page.seconds = 0.5 * page.prompt;
    page.late = look > 60 && look % 10 == 0;
    EXPECT_LT(kinds.Step(now += 100ms, tick).places, 9) << "look " << look;
  }
  EXPECT_FALSE(kinds.Lasts("1"));
}

class KnownPage : public testing::Test {
 protected:
  // Calm shows that page 1 takes 0.2 s, and that 50 polls of kind 4 last.
  KnownPage() {
    kinds_.Exchange(now_, "usual 200000 -1\n1 200000 -1\n4 -1 50\n");
    Look(6s, {{"4", {.open = 50}}});
  }
  KindsShare Look(Duration length, std::map<std::string, KindTick> of, double queued = 0, double cores = 0) {
    KindsTick tick{.kinds = std::move(of), .inside = -queued, .queued = queued, .cores = cores};
    for (const auto& [name, kind] : tick.kinds) tick.inside += kind.open;
    KindsShare share;
    for (const Time end = now_ + length; now_ < end;) share = kinds_.Step(now_ += 100ms, tick);
    return share;
  }

  RequestKinds kinds_;
  Time now_{1s};
};

TEST_F(KnownPage, PollsBeyondTheUsualCrowdGetPlacesOnceTheyHaveStayed) {
  EXPECT_LT(Look(1s, {{"4", {.open = 500}}}, 425).places, 70);
  EXPECT_EQ(Look(1s, {{"4", {.open = 500}}}, 425).places, 500);
}

TEST_F(KnownPage, TheyGetNoneWhileTheProcessorWorksWithoutAnswers) {
  EXPECT_LT(Look(8s, {{"4", {.open = 500}}}, 425, /*cores=*/1).places, 75);
  EXPECT_EQ(Look(1s, {{"4", {.open = 500}}}, 425).places, 500);
}

TEST_F(KnownPage, ItGoesAheadOfANewKindThatFillsTheLimitWithoutAnswers) {
  Look(100ms, {{"5", {.open = 8}}}, 0, /*cores=*/0.2);
  const KindsShare share = Look(2s, {{"1", {.open = 1}}, {"5", {.open = 100}}}, 93, /*cores=*/0.2);
  ASSERT_TRUE(share.orders.contains("1"));
  EXPECT_TRUE(share.orders.at("1").ahead);
}

}  // namespace
}  // namespace hs
