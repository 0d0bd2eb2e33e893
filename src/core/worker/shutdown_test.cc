#include "core/worker/shutdown.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <variant>
#include <vector>

namespace hs {
namespace {

constexpr Time kAskedAt{1h};

TEST(Shutdown, WorkMovesUntilTheDeadlineWhichOnlyComesCloser) {
  Shutdown shutdown;
  EXPECT_TRUE(shutdown.Ask(kAskedAt + 60s));
  EXPECT_FALSE(shutdown.Ask(kAskedAt + 90s));
  EXPECT_EQ(shutdown.Step({kAskedAt + 59s, {"web"}, {{"web", 1, "", ShortOf::kVersion}}}),
            Shutdown::Next::kNothing);
  EXPECT_EQ(shutdown.NextDeadline(), kAskedAt + 60s);
  EXPECT_EQ(shutdown.Step({kAskedAt + 60s, {"web"}}), Shutdown::Next::kStopWork);
  EXPECT_FALSE(shutdown.Ask(kAskedAt + 90s));
  EXPECT_EQ(shutdown.stage(), Shutdown::Stage::kStopping);
}

TEST(Shutdown, OnlyALastingShortageOfAllThatIsLeftEndsTheWait) {
  Shutdown shutdown;
  shutdown.Ask(kAskedAt + 60s);
  const std::vector<Shortage> no_room{{"web", 1, "", ShortOf::kRoom}};
  EXPECT_EQ(shutdown.Step({kAskedAt, {"web"}, no_room}), Shutdown::Next::kNothing);
  EXPECT_EQ(shutdown.Step({kAskedAt + 4s, {"api", "web"}, no_room}), Shutdown::Next::kNothing);
  EXPECT_EQ(shutdown.Step({kAskedAt + 6s, {"web"}, no_room}), Shutdown::Next::kNothing);
  EXPECT_EQ(shutdown.Step({kAskedAt + 11s, {"web"}, no_room}), Shutdown::Next::kStopWork);
}

TEST(Shutdown, ALoadBalancerGetsTimeToNoticeUnlessAPersonInsists) {
  Shutdown shutdown;
  shutdown.Ask(kAskedAt + 60s, kAskedAt + 10s);
  EXPECT_EQ(shutdown.Step({kAskedAt}), Shutdown::Next::kStopWork);
  EXPECT_EQ(shutdown.Step({kAskedAt + 1s}), Shutdown::Next::kNothing);
  EXPECT_EQ(shutdown.NextDeadline(), kAskedAt + 10s);
  shutdown.Ask(kAskedAt + 2s, kAskedAt + 2s);
  shutdown.Step({kAskedAt + 2s});
  EXPECT_EQ(shutdown.Step({kAskedAt + 3s}), Shutdown::Next::kEnd);
}

// A caller and its dependency, found running. Neither ends by itself.
class SupervisorAtShutdown : public ::testing::Test {
 protected:
  static constexpr ReplicaId kWeb{1};
  static constexpr ReplicaId kDb{2};

  static std::vector<AdoptedReplica> Found() {
    ServiceSpec web{.name = "web", .health = {.kind = HealthKind::kNone}, .stop_grace = 200s};
    ServiceSpec db = web;
    db.name = "db";
    web.depends_on = {{.service = "db"}};
    web.restart.when = RestartWhen::kNo;
    return {{.id = kWeb, .spec = web, .address = {}, .pid = 10, .alive = true},
            {.id = kDb, .spec = db, .address = {}, .pid = 11, .alive = true}};
  }
  void Hand(const SupervisorInput& input) {
    for (auto& output : here_.Step({now_, 0}, input)) said_.push_back(output);
  }
  void Run(Duration length) {
    const Time end = now_ + length;
    while (here_.NextDeadline() <= end) {
      now_ = std::max(now_, here_.NextDeadline());
      Hand(Tick{});
    }
    now_ = end;
  }
  template <typename T>
  bool Said(ReplicaId id) const {
    return std::ranges::any_of(said_, [id](const SupervisorOutput& output) {
      return std::holds_alternative<T>(output) && std::get<T>(output).id == id;
    });
  }

  Time now_ = kAskedAt;
  Supervisor here_{Tunables{}, NodeId{}, Found(), Prng(1), {now_, 0}};
  std::vector<SupervisorOutput> said_;
};

TEST_F(SupervisorAtShutdown, ACallerHasItsWholeGracePeriodAndOneThatHangsIsGivenUp) {
  Hand(BoxShutsDown{StopOrderOf({}, here_), true});
  Run(200s);
  EXPECT_TRUE(Said<SignalReplica>(kWeb));
  EXPECT_FALSE(Said<KillReplica>(kWeb));
  Run(10s);
  EXPECT_TRUE(Said<KillReplica>(kWeb));
  EXPECT_FALSE(Said<SignalReplica>(kDb));
  Run(20s);
  EXPECT_TRUE(Said<SignalReplica>(kDb));
  Hand(ReplicaExited{kDb});
  EXPECT_FALSE(here_.HasProcesses());
  EXPECT_FALSE(Said<ForgetReplica>(kDb)) << "the next agent starts it again";
  Run(100s);
  EXPECT_FALSE(Said<StartReplica>(kDb));
}

TEST_F(SupervisorAtShutdown, ARunThatIsCutShortLeavesNoResult) {
  Hand(BoxShutsDown{StopOrderOf({}, here_), true});
  Run(10s);
  Hand(ReplicaExited{kWeb});
  EXPECT_TRUE(Said<ForgetReplica>(kWeb));
}

TEST_F(SupervisorAtShutdown, ARunThatEndsBeforeItsSignalKeepsItsResult) {
  Hand(BoxShutsDown{StopOrderOf({}, here_), true});
  Hand(ReplicaExited{kWeb});
  Run(10s);
  EXPECT_FALSE(Said<ForgetReplica>(kWeb));
  EXPECT_TRUE(HasSucceeded(here_.statuses().front()));
}

TEST_F(SupervisorAtShutdown, AStopOfThePlanWaitsForTheCallersToo) {
  Hand(BoxShutsDown{StopOrderOf({}, here_), false});
  SliceReceived order;
  order.slice.assignments.push_back({kDb, "db", {}, kDb, "it runs elsewhere"});
  Hand(order);
  Run(60s);
  EXPECT_FALSE(Said<SignalReplica>(kDb));
  Hand(ReplicaExited{kWeb});
  Run(10s);
  Hand(ReplicaExited{kDb});
  EXPECT_TRUE(Said<ForgetReplica>(kDb));
}

}  // namespace
}  // namespace hs
