#include "core/pool/pool_driver.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "base/quote.h"
#include "core/pool/level_trend.h"

namespace hs {
namespace {

// A provider and a cluster that do at once what they are told, unless a test says otherwise.
class PoolDriverTest : public ::testing::Test {
 protected:
  using Names = std::vector<std::string>;

  void Run(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      scene_.now_ms += 1000;
      scene_.need = {.boxes = need_, .kept = need_, .cause = "web does not fit"};
      for (const PoolMachine& machine : ledger().machines) {
        const bool works =
            machine.state == MachineState::kServing || machine.state == MachineState::kDraining;
        const auto box = scene_.boxes.find(machine.name);
        if (works && box != scene_.boxes.end() && box->second.presence == PoolBox::Presence::kHere)
          scene_.need.ranked.push_back(machine.box);
      }
      CarryOut(driver_.Step(scene_));
    }
  }

  void CarryOut(const PoolDriver::Actions& actions) {
    ended_ = ended_ || actions.ends;
    for (auto& [name, box] : scene_.boxes) {
      if (std::ranges::count(actions.drain, box.id) > 0) box.drained = true;
      if (std::ranges::count(actions.undrain, box.id) > 0) box.drained = false;
      if (std::ranges::count(actions.admit, box.id) > 0) box.labels[kPoolDataLabel] = "yes";
    }
    scene_.removed.insert(actions.remove.begin(), actions.remove.end());
    std::erase_if(scene_.boxes, [&](const auto& entry) { return scene_.removed.contains(entry.second.id); });
    for (const CallPool& call : actions.calls) {
      PoolCalled answer{call.id, errors_[call.verb], garbage_};
      if (call.verb != PoolVerb::kList)
        (call.verb == PoolVerb::kCreate ? created_ : deleted_).push_back(call.machine);
      if (answer.error.empty() && call.verb == PoolVerb::kCreate && delivers_) machines_.insert(call.machine);
      if (answer.error.empty() && call.verb == PoolVerb::kDelete) machines_.erase(call.machine);
      for (const std::string& name : machines_) answer.output += name + " 192.0.2.1\n";
      EXPECT_TRUE(driver_.Called(scene_.now_ms, answer));
    }
    for (const JoinMachine& join : actions.joins) {
      join_labels_ = join.labels;
      if (join_error_.empty())
        scene_.boxes[join.machine] = {.id = NodeId{{++joined_}}, .labels = join.labels};
      EXPECT_TRUE(driver_.Joined(scene_.now_ms, {join.id, join_error_}));
    }
  }

  void Need(std::uint32_t boxes, int seconds) {
    need_ = boxes;
    Run(seconds);
  }
  void ChangeActor() { driver_ = PoolDriver(ledger(), 1); }
  const PoolLedger& ledger() const { return driver_.ledger(); }
  PoolBox& first() { return scene_.boxes.at("burst-1"); }

  PoolDriver::Scene scene_{.now_ms = 1'800'000'000'000, .spec = {.name = "burst", .max = 3}};
  PoolDriver driver_{{"burst"}, 1};
  std::uint32_t need_ = 0;
  std::multiset<std::string> machines_;
  std::map<PoolVerb, std::string> errors_;
  std::string garbage_, join_error_;
  bool delivers_ = true, ended_ = false;
  std::uint8_t joined_ = 0;
  Labels join_labels_;
  Names created_, deleted_;
};

TEST_F(PoolDriverTest, AHoldUndoesADrainAndKeepsIdleBoxes) {
  Need(1, 10);
  first().work = "it still runs web";
  Need(0, 700);
  ASSERT_TRUE(first().drained);
  scene_.on_hold = true;
  first().work.clear();
  Run(2000);
  EXPECT_FALSE(first().drained);
  scene_.on_hold = false;
  Run(60);
  EXPECT_TRUE(machines_.empty());
}

TEST_F(PoolDriverTest, OrdersUpToTheMaximumAndGivesBackAfterTheWindowTwice) {
  for (int round = 0; round < 2; ++round) {
    Need(5, 2);
    EXPECT_EQ(std::exchange(created_, {}), (Names{"burst-1", "burst-2", "burst-3"}));
    Run(600);
    EXPECT_EQ(ledger().limit, "more boxes are needed than its maximum of 3");
    Need(0, 590);
    EXPECT_FALSE(first().drained);
    Run(30);
    EXPECT_TRUE(machines_.empty());
  }
  EXPECT_NEAR(BoxHours(ledger(), scene_.now_ms), 2, 0.03);
}

TEST_F(PoolDriverTest, ADrainThatHasNotEndedDeletesNothingAndIsUndoneBeforeAnOrder) {
  Need(1, 10);
  first().work = "it still runs web";
  Need(0, 3000);
  EXPECT_TRUE(first().drained);
  EXPECT_EQ(ledger().trouble, "burst-1 cannot be deleted yet: it still runs web");
  Need(1, 10);
  EXPECT_FALSE(first().drained);
  EXPECT_EQ(created_.size(), 1U);
}

TEST_F(PoolDriverTest, AListThatFailsIsNoEmptyList) {
  Need(1, 10);
  garbage_ = "<html> bad gateway\n";
  Need(2, 2000);
  EXPECT_EQ(created_.size(), 1U);
  EXPECT_TRUE(deleted_.empty());
  EXPECT_EQ(HideQuotes(ledger().trouble), "list failed: (hidden)");
  EXPECT_TRUE(RevealQuotes(ledger().trouble).starts_with("list failed: it printed '<html>"))
      << ledger().trouble;
  garbage_.clear();
  Run(40);
  EXPECT_EQ(machines_.size(), 2U);
  EXPECT_EQ(ledger().trouble, "");
}

TEST_F(PoolDriverTest, OnlyItsOwnNamesAreTouched) {
  machines_ = {"burst", "burst-01", "burst-1", "burst-2", "burst-4", "burst-b-1", "mail"};
  scene_.boxes["burst-1"] = {.id = NodeId{{99}}, .is_foreign = true};
  Run(2000);
  EXPECT_EQ(deleted_, Names{"burst-2"});
}

TEST_F(PoolDriverTest, MachinesThatNeverJoinAreDeletedAndCostNoMoreThanTheBudgetOfAnyActor) {
  scene_.spec.join_within_s = 20;
  join_error_ = "ssh:\nrefused";
  for (int minute = 0; minute < 59; ++minute) {
    ChangeActor();
    Need(1, 60);
  }
  EXPECT_EQ(created_.size(), 6U);
  EXPECT_EQ(created_.at(1), "burst-2") << "the first name may stand for a broken machine";
  EXPECT_TRUE(machines_.empty());
  EXPECT_TRUE(ledger().trouble.ends_with("has not joined within 20 s: ssh: refused")) << ledger().trouble;
}

TEST_F(PoolDriverTest, ABoxGetsTheRightToKeepDataOnceAllKnowThatItServes) {
  scene_.spec.keeps_data = true;
  scene_.is_ledger_spread = false;
  Need(1, 10);
  EXPECT_FALSE(first().labels.contains(kPoolDataLabel));
  scene_.is_ledger_spread = true;
  Run(1);
  EXPECT_TRUE(first().labels.contains(kPoolDataLabel));
  EXPECT_TRUE(ledger().labels.contains(kPoolDataLabel)) << "the next box is expected to take data too";
}

TEST_F(PoolDriverTest, ABoxThatJoinsWhileADeleteMayTakeEffectGetsNoData) {
  scene_.spec = {.name = "burst", .max = 1, .keeps_data = true, .join_within_s = 20};
  join_error_ = "the connection was lost";
  errors_[PoolVerb::kDelete] = "timeout";
  Need(1, 25);
  ASSERT_EQ(deleted_, Names{"burst-1"});
  for (const std::uint8_t id : std::array<std::uint8_t, 2>{98, 99}) {
    scene_.boxes["burst-1"] = {.id = NodeId{{id}}, .work = "it still runs web", .labels = join_labels_};
    Run(5);
    EXPECT_FALSE(first().labels.contains(kPoolDataLabel));
    EXPECT_TRUE(first().drained);
    EXPECT_FALSE(ledger().machines.at(0).keeps_data) << "its silence must not keep the machine";
  }
}

TEST_F(PoolDriverTest, AMachineThatAppearsWhileADeleteMayTakeEffectIsNotJoined) {
  scene_.spec = {.name = "burst", .max = 1, .keeps_data = true};
  errors_[PoolVerb::kCreate] = "bad gateway";
  Need(1, 10);
  ASSERT_EQ(deleted_, Names{"burst-1"});
  Run(150);
  machines_.insert("burst-1");
  Run(60);
  EXPECT_TRUE(scene_.boxes.empty());
  EXPECT_TRUE(machines_.empty());
}

TEST_F(PoolDriverTest, PausesGrowAndANewSpecEndsThem) {
  scene_.spec.orders_per_hour = 1000;
  errors_[PoolVerb::kCreate] = "no credit";
  Need(1, 1000);
  EXPECT_EQ(created_.size(), 7U);
  EXPECT_TRUE(ledger().trouble.ends_with("create failed: no credit"));
  errors_.clear();
  ++scene_.spec_ms;
  Run(10);
  EXPECT_EQ(scene_.boxes.size(), 1U);
}

TEST_F(PoolDriverTest, ACreateThatDoesNothingIsNamedAndALateOneIsFound) {
  delivers_ = false;
  Need(1, 247);
  EXPECT_EQ(
      ledger().trouble,
      "burst-1: the pool script's create command reported no error, but its list does not show the machine");
  Need(0, 1000);
  machines_.insert("burst-1");
  Run(100);
  EXPECT_TRUE(machines_.empty());
}

TEST_F(PoolDriverTest, AMachineThatIsListedTwiceCountsTwice) {
  Need(1, 10);
  machines_.insert("burst-1");
  Need(3, 100);
  EXPECT_EQ(machines_.size(), 3U);
}

TEST_F(PoolDriverTest, ASilentBoxIsReplacedAndDeletedUnlessItHasData) {
  Need(1, 10);
  first().presence = PoolBox::Presence::kSilent;
  first().data = "it holds the volume db";
  Run(5000);
  EXPECT_EQ(created_.size(), 2U);
  EXPECT_TRUE(deleted_.empty());
  EXPECT_TRUE(ledger().trouble.ends_with("homeostat nodes rm burst-1"));
  first().data.clear();
  Run(5);
  EXPECT_EQ(deleted_, Names{"burst-1"});
}

TEST_F(PoolDriverTest, ASickBoxGoesAlsoIfItsDrainNeverEnds) {
  Need(1, 10);
  first().sickness = "its disk is hung";
  first().work = "it still runs web";
  Run(740);
  EXPECT_EQ(machines_, std::multiset<std::string>{"burst-2"});
}

TEST_F(PoolDriverTest, ABoxThatIsTakenBackOrdersTheNextBeforeItIsEmpty) {
  Need(1, 10);
  first().drained = first().leaves = true;
  first().work = "it still runs web";
  Run(3);
  EXPECT_EQ(machines_.size(), 2U);
  first().presence = PoolBox::Presence::kLeft;
  Run(3);
  EXPECT_EQ(deleted_, Names{"burst-1"});
}

TEST_F(PoolDriverTest, ALowerMaximumAndTheMinimumAndSpareHold) {
  scene_.spec.min = 2;
  scene_.spec.spare = 1;
  Need(1, 10);
  EXPECT_EQ(machines_.size(), 2U);
  Need(2, 10);
  EXPECT_EQ(machines_.size(), 3U);
  scene_.spec.max = 2;
  Need(0, 2000);
  EXPECT_EQ(deleted_, Names{"burst-3"});
}

TEST_F(PoolDriverTest, RemovalWaitsForWorkAndForTheLastMachine) {
  Need(2, 10);
  scene_.spec.removing = true;
  Need(1, 100);
  EXPECT_EQ(deleted_, Names{"burst-2"});
  scene_.spec.forced = true;
  errors_[PoolVerb::kDelete] = "denied";
  Run(1000);
  EXPECT_FALSE(ended_);
  EXPECT_EQ(ledger().trouble, "burst-1 cannot be deleted yet: delete failed: denied");
  errors_.clear();
  Run(400);
  EXPECT_TRUE(ended_ && machines_.empty());
}

TEST(LevelTrend, CarriesARampOnButNeitherAStepNorTheReturnFromADip) {
  const auto ahead = [](std::initializer_list<std::uint32_t> levels) {
    LevelTrend trend;
    Time now{1h};
    for (const std::uint32_t level : levels) trend.Note(now += 1min, level);
    return trend.Ahead(now, 1min);
  };
  EXPECT_EQ(ahead({10, 14, 18}), 22U);
  EXPECT_EQ(ahead({10, 10, 30}), 30U);
  EXPECT_EQ(ahead({18, 10, 14, 18}), 18U);
}

TEST(LevelTrend, FollowsNoRiseThatIsUntestedOrFutile) {
  using enum ReasonCode;
  const struct {
    const char* why;
    std::uint32_t level;
    ReasonCode reason;
    std::uint32_t followed;
  } steps[] = {
      {"calm", 1, kNone, 1},
      {"the first rise of a storm", 20, kLosesRequests, 1},
      {"three replicas help", 3, kScalingFutile, 3},
      {"a retry", 6, kScalingFutile, 3},
      {"a fourth helps", 4, kScalingFutile, 4},
      {"the database has grown", 20, kNone, 20},
  };
  LevelTrend trend;
  Time now{1h};
  for (const auto& step : steps) {
    trend.Note(now += 1s, step.level, step.reason);
    EXPECT_EQ(trend.Ahead(now, 1min), step.followed) << step.why;
  }
}

TEST(MachineList, TakesNamesWithAndWithoutAddressesAndNothingElse) {
  EXPECT_EQ(ParseMachineList("a-1\tNone\r\n\n a-2  root@[::1]:22\na-3").value(),
            (std::vector<ListedMachine>{{"a-1", ""}, {"a-2", "root@[::1]:22"}, {"a-3", ""}}));
  for (const char* bad : {"a-1 -v", "a-1 b c", "{}", "Error: denied", "a-1 b;c"})
    EXPECT_FALSE(ParseMachineList(bad)) << bad;
}

}  // namespace
}  // namespace hs
