#include <gtest/gtest.h>

#include <algorithm>

#include "core/worker/supervisor.h"

namespace hs {
namespace {

constexpr ReplicaId kCaller{1};

// `app` depends on `db`, has three attempts, and ended with its box.
class SupervisorOrderTest : public ::testing::Test {
 protected:
  static std::vector<AdoptedReplica> FoundAfterBoot() {
    AdoptedReplica app;
    app.id = kCaller;
    app.alive = false;
    app.spec.name = "app";
    app.spec.depends_on = {{"db", DependencyCondition::kHealthy}};
    app.spec.restart.max_attempts = 3;
    return {app};
  }

  bool Starts(const SupervisorInput& input) {
    return std::ranges::any_of(supervisor_.Step(now_, input), [](const SupervisorOutput& output) {
      return std::holds_alternative<StartReplica>(output);
    });
  }

  bool StartsWithin(Duration time) {
    for (const Time end = now_.mono + time; supervisor_.NextDeadline() <= end;) {
      now_.mono = std::max(now_.mono, supervisor_.NextDeadline());
      if (Starts(Tick{})) return true;
    }
    return false;
  }

  void Crash() {
    supervisor_.Step(now_, ReplicaStarted{kCaller, 100, {}});
    supervisor_.Step(now_, ReplicaExited{.id = kCaller, .exit_code = 1});
  }

  static OthersAway DatabaseAway(bool unmet) { return {{}, {{"app", {"db", unmet}}}}; }

  Now now_{Time{} + 1h, 1'000'000};
  Supervisor supervisor_{{}, NodeId{{7}}, FoundAfterBoot(), Prng(1), now_};
};

TEST_F(SupervisorOrderTest, AfterABootItWaitsForItsCondition) {
  EXPECT_FALSE(StartsWithin(10s)) << "nothing is known yet";
  EXPECT_FALSE(Starts(DatabaseAway(true)));
  EXPECT_FALSE(StartsWithin(2min));
  EXPECT_EQ(supervisor_.statuses()[0].last_error, "waits for db");
  EXPECT_TRUE(Starts(OthersAway{}));
  EXPECT_EQ(supervisor_.statuses()[0].restarts, 1U);
}

TEST_F(SupervisorOrderTest, ItDoesNotWaitForEver) {
  Starts(DatabaseAway(true));
  EXPECT_FALSE(StartsWithin(4min));
  EXPECT_TRUE(StartsWithin(6min));
}

TEST_F(SupervisorOrderTest, AttemptsCountOnlyWhileTheDependencyRuns) {
  Starts(DatabaseAway(false));
  for (int attempt = 0; attempt < 10; ++attempt) {
    ASSERT_TRUE(StartsWithin(6min));
    Crash();
  }
  Starts(OthersAway{});
  for (int attempt = 0; attempt < 3; ++attempt) {
    ASSERT_TRUE(StartsWithin(1min));
    Crash();
  }
  EXPECT_EQ(supervisor_.statuses()[0].state, ReplicaState::kDone);
}

}  // namespace
}  // namespace hs
