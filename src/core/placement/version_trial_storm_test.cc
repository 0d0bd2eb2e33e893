// Rollouts that meet an overload.
#include "core/placement/version_trial_test.h"

namespace hs {
namespace {

// A good version whose rollout follows the gates, and meets a storm.
class StormyRollout : public Trials {
 public:
  struct Shape {
    std::size_t replicas;
    bool stop_first;
    int calm_per_sample;
    Duration storm_at;  // after the deploy
    std::uint64_t percent_left;
  };

  void ExpectNoHarm(const Shape& shape) {
    service_.spec.update.on_failure = UpdateFailure::kRollback;
    replicas_.resize(shape.replicas);
    per_sample_ = shape.calm_per_sample;
    Run(5min);
    for (Duration at = -5s; at < 4min; at += 1s) {
      if (at == shape.storm_at) BeginStorm(shape.percent_left);
      if (at == 0s) trial_ = VersionTrial::Begin(Scene(), std::nullopt);
      if (at == 0s || (at > 0s && outcome_.gate != RolloutGate::kFirst)) ReplaceOne(shape);
      Run(1s);
    }
    EXPECT_EQ(replicas_.front().spec, kNewVersion);
    EXPECT_EQ(outcome_.gate, RolloutGate::kOpen);
    crowded_ = false;
    per_sample_ = shape.calm_per_sample;
    behave_ = [](bool, std::uint64_t) { return Answer{}; };
    Run(1min);
    EXPECT_FALSE(told_.contains("worse")) << outcome_.fallback.value_or(FallbackDoc{}).cause;
  }

 private:
  void TestBody() override {}
  void BeginStorm(std::uint64_t percent_left) {
    crowded_ = true;
    per_sample_ = 10;
    behave_ = [percent_left](bool, std::uint64_t request) {
      return Answer{.time = 6ms, .client_left = Mix64(request) % 100 < percent_left};
    };
  }
  void ReplaceOne(const Shape& shape) {
    if (replicas_.front().spec != kOldVersion) return;
    if (shape.stop_first || replicas_.size() > shape.replicas) replicas_.erase(replicas_.begin());
    if (replicas_.empty() || replicas_.size() < shape.replicas || replicas_.front().spec == kOldVersion)
      Add(kNewVersion);
  }
};

TEST(TrialsInAStorm, OverloadAloneCausesNoRollbackAndTheRolloutEnds) {
  for (const auto& [replicas, stop_first] :
       {std::pair(1U, true), std::pair(1U, false), std::pair(3U, false)}) {
    for (const int calm_per_sample : {1, 8}) {
      for (const Duration storm_at : {-5s, 0s, 2s, 60s}) {
        for (const std::uint64_t percent_left : {30U, 60U, 95U}) {
          SCOPED_TRACE(testing::Message() << replicas << " replicas, stop-first " << stop_first << ", "
                                          << 4 * calm_per_sample << " requests/s, storm at "
                                          << ToSeconds(storm_at) << " s, " << percent_left << " % leave");
          StormyRollout().ExpectNoHarm({replicas, stop_first, calm_per_sample, storm_at, percent_left});
        }
      }
    }
  }
}

TEST_F(Trials, AVersionThatFailsInAStormIsRolledBack) {
  crowded_ = true;
  behave_ = [](bool is_new, std::uint64_t request) {
    return Answer{.fails = is_new, .client_left = !is_new && request % 3 == 0};
  };
  RollOutStopFirst();
  Run(2s);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, ASlowVersionIsNotExcusedByTheQueueThatItCauses) {
  RollOutStopFirst();
  crowded_ = true;
  per_sample_ = 2;
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 500ms}; };
  Run(80s);
  EXPECT_TRUE(outcome_.fallback);
}

TEST_F(Trials, AFloodOfHeavyRequestsDoesNotCondemnAVersionThatHasPassed) {
  RollOutWell();
  crowded_ = true;
  per_sample_ = 2;
  behave_ = [](bool, std::uint64_t) { return Answer{.time = 500ms}; };
  Run(4min);
  EXPECT_EQ(told_, "");
}

TEST_F(Trials, AnOverloadedCallerCondemnsNothing) {
  RollOutBehindACaller();
  caller_overloaded_ = true;
  Run(2min);
  EXPECT_EQ(told_, "");
}

}  // namespace
}  // namespace hs
