// Versions that have not yet answered well.
#include "core/placement/version_trial_test.h"

namespace hs {
namespace {

TEST_F(Trials, AVersionThatNeverAnswersItsFirstRequestReplacesNoOldReplica) {
  const auto sample = [this](ReplicaSample of) { answers_.Take(now_, {{std::move(of)}}); };
  for (int second = 0; second < 75; ++second) {
    now_ += 1s;
    sample({ReplicaId{1}, "web", kOldVersion, {.requests = 1, .timed = {1}}});
    if (second == 10) {
      trial_ = VersionTrial::Begin(Scene(), std::nullopt);
      Add(kNewVersion);
    }
    if (!trial_) continue;
    sample({replicas_.back().id, "web", kNewVersion, {}, 1});
    outcome_ = trial_->Step(Scene());
    ASSERT_EQ(outcome_.gate, RolloutGate::kFirst) << second;
    ASSERT_EQ(outcome_.fallback.has_value(), second >= 70) << second;
  }
}

TEST_F(Trials, TheNextControllerKnowsThatAVersionHasAnsweredWell) {
  RollOutUnseen();
  Run(30s);
  answers_ = {};
  trial_ = VersionTrial::Begin(Scene(), Note());
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(5min);
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AnOutageThatTheOldVersionMetTooIsNotBlamedOnTheNewOne) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  Run(5min);
  Deploy();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  Run(2s);
  ReplaceAll();
  Run(5min);
  EXPECT_EQ(told_, "version.not-judged ");
}

TEST_F(Trials, FirstFailuresWhileADependencyIsDownDoNotCount) {
  RollOutUnseen();
  behave_ = [](bool, std::uint64_t) { return Answer{true}; };
  dependency_down_ = true;
  Run(5min);
  dependency_down_ = false;
  Run(20s);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, TheOnlyWriterOfAVolumeIsNamedAndStays) {
  service_.spec.update.on_failure = UpdateFailure::kRollback;
  service_.spec.mounts.push_back({.kind = MountKind::kVolume, .source = "data", .target = "/data"});
  behave_ = [](bool is_new, std::uint64_t) { return Answer{is_new}; };
  RollOutUnseen();
  Run(5min);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_FALSE(outcome_.fallback);
}

TEST_F(Trials, AVersionThatAnswersOnly404IsWorse) {
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.status = is_new ? 404 : 0}; };
  Deploy();
  Run(20s);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_TRUE(outcome_.fallback.value_or(FallbackDoc{}).cause.contains("(100 %) with 404"));
}

TEST_F(Trials, AVersionThatAnswersOnly404IsWorseAlsoIfTheFirstVisitorsComeDuringTheRollout) {
  const int per_sample = std::exchange(per_sample_, 0);
  behave_ = [](bool is_new, std::uint64_t) { return Answer{.status = is_new ? 404 : 0}; };
  Deploy();
  per_sample_ = per_sample;
  Run(20s);
  EXPECT_EQ(told_, "version.worse ");
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AVisitWhileTheNewVersionStartsDoesNotLetAScannerCondemnIt) {
  per_sample_ = 0;
  Deploy();
  replicas_.pop_back();
  per_sample_ = 25;
  Run(250ms);
  per_sample_ = 0;
  Run(5s);
  ReplaceAll();
  per_sample_ = 1;
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Run(3min);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, AScannerThatComesDuringTheRolloutOfAQuietSiteCondemnsNothing) {
  const int per_sample = std::exchange(per_sample_, 0);
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Deploy();
  per_sample_ = per_sample;
  Run(1min);
  ReplaceAll();
  Run(3min);
  EXPECT_FALSE(told_.contains("worse"));
}

TEST_F(Trials, Status404IsGoodWhereTheOldVersionGaveItToo) {
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  RollOutWell();
}

TEST_F(Trials, AScannerBeforeTheFirstVisitorCondemnsNothing) {
  RollOutUnseen();
  sample_gap_ = 250ms;
  behave_ = [](bool, std::uint64_t) { return Answer{.status = 404}; };
  Run(30s);
  EXPECT_EQ(told_, "");
}

}  // namespace
}  // namespace hs
