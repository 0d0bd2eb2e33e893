#include "runtime/door/answer_sampler.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(AnswerSampler, ARequestIsOneErrorHoweverOftenItWasTried) {
  AnswerSampler sampler;
  sampler.Look(Time{}, {}, 0, {.statuses = 50, .broken = 50, .retried = 50}, true);
  EXPECT_FALSE(sampler.Take()) << "what was counted before is not new";
  sampler.Look(Time{} + 100ms, {}, 5, {.statuses = 52, .broken = 51, .retried = 54}, false);
  EXPECT_EQ(sampler.Take().value().counts, (AnswerCounts{.requests = 7, .errors = 4, .unavailable = 1}));
  EXPECT_FALSE(sampler.Take());
}

TEST(AnswerSampler, A503ThatTheTableCountsEarlyWaitsForItsError) {
  AnswerSampler sampler;
  sampler.Look(Time{}, {.unavailable = 1}, 0, {}, false);
  EXPECT_FALSE(sampler.Take());
  sampler.Look(Time{} + 100ms, {}, 2, {.statuses = 2}, false);
  EXPECT_EQ(sampler.Take().value().counts, (AnswerCounts{.requests = 2, .errors = 2, .unavailable = 1}));
}

TEST(AnswerSampler, ASampleKeepsTheKindsThatTookTheMostTime) {
  AnswerSampler sampler;
  ReplicaLook tick;
  for (std::uint32_t asset = 1; asset <= 20; ++asset) tick.answers.push_back({0.01, 3, asset});
  tick.answers.push_back({1, 2, 77});
  sampler.Look(Time{}, tick, 62, {}, false);
  const ReplicaSample sample = sampler.Take().value();
  ASSERT_EQ(sample.kinds.size(), kSampledKindsMax);
  EXPECT_EQ(sample.kinds.back(), (KindTimes{77, {0, 0, 0, 0, 0, 0, 2}}));
  sampler.Look(Time{} + 300ms, {.answers = {{0.01, 1}}}, 1, {}, false);
  EXPECT_TRUE(sampler.Take().value().kinds.empty());
}

TEST(AnswerSampler, OnlyALongWaitForHeadersMakesARequestAbandoned) {
  AnswerSampler sampler;
  ReplicaLook tick;
  tick.inside = 3;
  tick.streams = 2;
  sampler.Look(Time{}, tick, 0, {}, false);
  tick.given_up = 1;
  sampler.Look(Time{} + 100ms, tick, 0, {}, false);
  EXPECT_EQ(sampler.Take(), (ReplicaSample{.waiting = 1}));
  sampler.Look(Time{} + 1s, tick, 0, {}, false);
  EXPECT_EQ(sampler.Take().value().counts, (AnswerCounts{.requests = 1, .abandoned = 1}));
}

TEST(AnswerSampler, ARequestCanBeAbandonedWhileOthersAreAnswered) {
  AnswerSampler sampler;
  ReplicaLook tick;
  tick.inside = 1;
  for (int look = 0; look <= 31; ++look) {
    tick.given_up = look >= 30 ? 1 : 0;
    sampler.Look(Time{} + look * 100ms, tick, 5, {}, false);
  }
  EXPECT_EQ(sampler.Take().value().counts.abandoned, 1U) << "the second client had only just come";
}

}  // namespace
}  // namespace hs
