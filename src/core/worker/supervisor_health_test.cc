#include <gtest/gtest.h>

#include "core/worker/supervisor.h"

namespace hs {
namespace {

constexpr ReplicaId kDatabase{1};

// A replica that is healthy once, and whose health check fails from then on.
class SupervisorHealthTest : public ::testing::Test {
 protected:
  SupervisorHealthTest() : supervisor_(tunables_, NodeId{{7}}, {}, Prng(1), now_) {
    spec_.name = "db-1";
    spec_.health.interval = 5s;
    SliceReceived order;
    order.slice.node = NodeId{{7}};
    order.slice.assignments = {{kDatabase, spec_.name, HashOf(spec_), {}, "test"}};
    order.specs[kDatabase] = spec_;
    supervisor_.Step(now_, order);
    Answer(supervisor_.Step(now_, ReplicaStarted{kDatabase, 100, {}}), true);
  }

  // Whether that told it to end.
  bool Answer(const std::vector<SupervisorOutput>& outputs, bool healthy) {
    for (const SupervisorOutput& output : outputs) {
      if (std::holds_alternative<SignalReplica>(output)) return true;
      if (const auto* const probe = std::get_if<ProbeReplica>(&output))
        return Answer(supervisor_.Step(now_, ProbeResult{kDatabase, probe->probe, healthy, "", {}}), healthy);
    }
    return false;
  }

  // How long it lives on; at most `longest`.
  Duration LivesFor(Duration longest) {
    const Time since = now_.mono;
    while (now_.mono - since < longest) {
      now_.mono += 1s;
      if (Answer(supervisor_.Step(now_, Tick{}), false)) break;
    }
    return now_.mono - since;
  }

  Tunables tunables_;
  ServiceSpec spec_;
  Now now_{Time{} + 1h, 1'000'000};
  Supervisor supervisor_;
};

TEST_F(SupervisorHealthTest, OneOnHoldIsRestartedOnlyAfterTheHold) {
  supervisor_.SetRules({.on_hold = {spec_.name}});
  EXPECT_EQ(LivesFor(3h), 3h);
  supervisor_.SetRules({});
  EXPECT_LE(LivesFor(10min), 30s);
}

TEST_F(SupervisorHealthTest, OneThatNeedsOthersIsNotRestartedWhileTheyAreAway) {
  supervisor_.Step(now_, OthersAway{{spec_.name}});
  EXPECT_EQ(LivesFor(10min), 10min);
  supervisor_.Step(now_, OthersAway{});
  const Duration after = LivesFor(10min);
  EXPECT_GT(after, 10s) << "it has time to become healthy once they are back";
  EXPECT_LE(after, 30s);
}

TEST_F(SupervisorHealthTest, AfterAnHourItIsRestartedAllTheSame) {
  supervisor_.Step(now_, OthersAway{{spec_.name}});
  const Duration time = LivesFor(3h);
  EXPECT_GE(time, 1h);
  EXPECT_LE(time, 1h + 1min);
}

TEST_F(SupervisorHealthTest, OneThatNeedsNobodyIsRestartedAfterTwiceItsRetries) {
  supervisor_.Step(now_, OthersAway{{"another"}});
  EXPECT_LE(LivesFor(10min), 30s);
}

// A healthy replica whose checks take their whole timeout, and fail.
struct CheckedReplica {
  Tunables tunables;
  Now now{Time{} + 1h, 1'000'000};
  Supervisor supervisor{tunables, NodeId{{7}}, {}, Prng(1), now};
  std::uint64_t probe = 0;
  bool unhealthy = false, restarted = false;

  CheckedReplica() {
    ServiceSpec spec{.name = "web", .health = {.interval = 1s, .timeout = 1s}};
    SliceReceived order;
    order.slice.node = NodeId{{7}};
    order.slice.assignments = {{kDatabase, spec.name, HashOf(spec), {}, "test"}};
    order.specs[kDatabase] = spec;
    Step(order);
    Step(ReplicaStarted{kDatabase, 100, {}});
    Step(ProbeResult{kDatabase, std::exchange(probe, 0), true, "", {}});
  }
  void Step(const SupervisorInput& input) {
    for (const SupervisorOutput& output : supervisor.Step(now, input)) {
      restarted = restarted || std::holds_alternative<SignalReplica>(output);
      if (const auto* const asked = std::get_if<ProbeReplica>(&output)) probe = asked->probe;
    }
    unhealthy = unhealthy || supervisor.statuses().at(0).health == Health::kUnhealthy;
  }
  void Run(Duration span, ReplicaSample sample, bool times_out) {
    sample.replica = kDatabase;
    for (const Time end = now.mono + span; now.mono < end && !restarted;) {
      now.mono += 1s;
      supervisor.RecordAnswers(now.mono, sample);
      if (probe == 0) {
        Step(Tick{});
        if (times_out) continue;
      }
      Step(ProbeResult{kDatabase, std::exchange(probe, 0), false, "", {}});
    }
  }
};

TEST(BusyReplica, ACheckThatOnlyTimesOutDoesNotCountWhileRequestsAreServed) {
  const struct {
    Duration span;
    ReplicaSample sample;
    bool times_out, unhealthy, restarted;
    const char* why;
  } rows[] = {
      {5min, {.counts = {.requests = 20}, .waiting = 500}, true, false, false, "a storm"},
      {5min,
       {.counts = {.requests = 9, .abandoned = 9, .timed = {2}}},
       true,
       false,
       false,
       "all clients leave"},
      {5min, {.counts = {.requests = 20}}, false, true, true, "the check itself reports a failure"},
      {5min, {.counts = {.requests = 9, .errors = 9, .timed = {9}}}, true, true, true, "only errors"},
      {15s, {.waiting = 8, .crowded = true}, true, true, false, "its database is locked"},
      {30s, {.waiting = 8, .crowded = true}, true, true, true, "it hangs"},
      {15s, {}, true, true, true, "it hangs without requests"},
  };
  for (const auto& row : rows) {
    CheckedReplica replica;
    replica.Run(row.span, row.sample, row.times_out);
    EXPECT_EQ(replica.unhealthy, row.unhealthy) << row.why;
    EXPECT_EQ(replica.restarted, row.restarted) << row.why;
  }
}

}  // namespace
}  // namespace hs
