#include "core/health/memory_guard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace hs {
namespace {

// A box of 1000 MiB, whose floor is 62.5 MiB. Sizes are in MiB.
class MemoryGuardTest : public ::testing::Test {
 protected:
  void Start(const std::string& name, std::uint64_t used, std::uint64_t reserved = 0,
             std::uint32_t priority = kPriorityDefault) {
    users_.push_back({.run = ++runs_,
                      .id = ReplicaId{runs_},
                      .service = name,
                      .priority = priority,
                      .reserved_bytes = reserved << 20});
    users_.back().used_bytes = users_.back().largest_bytes = used << 20;
  }
  void StartSurplus(const std::string& name, std::uint64_t used) {
    Start(name, used, used, kPriorityMax);
    users_.back().is_surplus = users_.back().is_serving = true;
  }
  void StartBackup(std::uint64_t used) {
    Start("backup", used, 0, 0);
    users_.back().kind = WorkKind::kBackup;
  }
  void Set(const std::string& name, std::uint64_t used) {
    const auto user = std::ranges::find(users_, name, &MemoryUser::service);
    if (user != users_.end()) user->used_bytes = user->largest_bytes = used << 20;
  }
  void End(const std::string& name) {
    std::erase_if(users_, [&](const MemoryUser& user) { return user.service == name; });
  }
  void Pass(Duration span) {
    for (const Time end = now_ + span; now_ < end; now_ += 100ms) Look();
  }
  // By 1 MiB in each `pause`, until the first eviction.
  void Grow(const std::string& name, std::uint64_t from, std::uint64_t to, Duration pause = 100ms) {
    const std::size_t before = evicted_.size();
    for (; from <= to && evicted_.size() == before; ++from, now_ += pause) {
      name == "outside" ? void(outside_ = from << 20) : Set(name, from);
      Look();
    }
  }
  void Look() {
    MemorySample sample{.level = {.total_bytes = 1000 << 20, .swap_free_bytes = swap_ << 20},
                        .users = users_};
    sample.outside = OutsideProcess{"hog", 7, outside_};
    sample.level.available_bytes = sample.level.total_bytes - outside_;
    for (const MemoryUser& user : users_) sample.level.available_bytes -= *user.used_bytes;
    if (stalls_) sample.level.stalled_seconds = ToSeconds(now_.time_since_epoch());
    if (!guard_.Wants(now_, sample.level)) return;
    const MemoryOrders orders = guard_.Step(now_, sample);
    scores_ = orders.scores;
    if (!orders.evict) return;
    evicted_.push_back(orders.evict->user.service);
    if (ends_) End(evicted_.back());
  }
  // As the kernel weighs it.
  std::int64_t Badness(const std::string& name) {
    const auto user = std::ranges::find(users_, name, &MemoryUser::service);
    return scores_.at(user->run) + static_cast<std::int64_t>(user->largest_bytes >> 20);
  }

  MemoryGuard guard_;
  Time now_ = Time{} + 1h;
  std::vector<MemoryUser> users_;
  std::uint64_t runs_ = 0;
  std::uint64_t outside_ = 0;
  std::uint64_t swap_ = 0;
  bool stalls_ = false;
  bool ends_ = true;
  std::vector<std::string> evicted_;
  std::map<std::uint64_t, int> scores_;
};

TEST_F(MemoryGuardTest, ALeakGoesBeforeALargerDatabaseWithoutReservationAtAnySpeed) {
  Start("db", 700);
  for (const Duration pause : {Duration(1ms), Duration(100ms), Duration(1h)}) {
    Start("leak", 0);
    Grow("leak", 0, 290, pause);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak", "leak", "leak"));
}

TEST_F(MemoryGuardTest, WorkThatGrowsWithinItsReservationTakesTheMemoryOfWorkAboveItsOwn) {
  Start("db", 100, 800, 0);
  Start("cache", 300, 100, 1000);
  Grow("db", 100, 690);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("cache"));
}

TEST_F(MemoryGuardTest, TheLowestPriorityGoesFirstIfItsEndHelps) {
  Start("tiny", 10, 0, 0);
  Start("batch", 200, 0, 100);
  Start("leak", 0);
  Grow("leak", 0, 780);
  Grow("leak", 730, 980);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("batch", "leak"));
}

TEST_F(MemoryGuardTest, AFullAndStableBoxIsNamedAndLosesNothingAlsoAtARestart) {
  Start("db", 760);
  Start("web", 200);
  Pass(10s);
  ASSERT_TRUE(guard_.trouble());
  End("web");
  Pass(1s);
  Start("web", 0);
  Grow("web", 0, 200);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
  Grow("web", 200, 235);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("web"));
}

TEST_F(MemoryGuardTest, AProcessOutsideIsNamedAndTheKernelTakesItFirst) {
  Start("db", 600);
  Grow("outside", 0, 390);
  ASSERT_TRUE(guard_.trouble());
  EXPECT_THAT(guard_.trouble()->message, ::testing::HasSubstr("hog (pid 7)"));
  EXPECT_LT(Badness("db"), 390);
  End("db");
  Pass(1s);
  Start("db", 0);
  Grow("db", 0, 600);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
  outside_ = 0;
  Pass(1s);
  EXPECT_FALSE(guard_.trouble());
}

TEST_F(MemoryGuardTest, WorkThatDoesNotEndCostsNoOtherWork) {
  ends_ = false;
  Start("db", 700);
  Start("leak", 0);
  Grow("leak", 0, 290);
  Pass(60s);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak"));
}

TEST_F(MemoryGuardTest, FreeSwapCountsUntilTheBoxStalls) {
  swap_ = 1000;
  Start("db", 700);
  Start("leak", 0);
  Grow("leak", 0, 280);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
  stalls_ = true;
  Pass(6s);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak"));
}

TEST_F(MemoryGuardTest, AStallLongAfterTheBoxWasFilledEvictsNothing) {
  Start("db", 0);
  Grow("db", 0, 900);
  Pass(5min);
  stalls_ = true;
  Pass(1min);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
}

TEST_F(MemoryGuardTest, ScoresOfASettledBoxLeadTheKernelToALeakThatTheAgentNeverSees) {
  Start("reserved", 250, 300, 0);
  Start("db", 550);
  Start("leak", 10);
  Pass(10s);
  Set("leak", 200);
  EXPECT_GT(Badness("leak"), Badness("db"));
  EXPECT_GT(Badness("db"), Badness("reserved"));
}

TEST_F(MemoryGuardTest, WorkThatASuddenProcessOutsideHasCostIsNotKilledAgain) {
  Start("db", 600);
  Start("leak", 10);
  Pass(1h);
  outside_ = 430 << 20;
  End("db");
  Pass(1s);
  Start("db", 0);
  Grow("db", 0, 555, 1ms);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
  EXPECT_LT(Badness("db"), 430);
  outside_ = 0;
  Pass(10s);
  Set("leak", 400);
  EXPECT_GT(Badness("leak"), Badness("db")) << "the usual order is back";
}

TEST_F(MemoryGuardTest, AnOldProcessOutsideIsNotBlamedForALeak) {
  Start("leak", 10);
  Grow("outside", 0, 400, 1min);
  Grow("leak", 10, 500);
  EXPECT_GT(Badness("leak"), 1000);
}

TEST_F(MemoryGuardTest, AProcessOutsideThatFitsLeavesThePrioritiesInForce) {
  Start("db", 300, 300, 900);
  Start("batch", 250, 0, 100);
  Grow("outside", 0, 150);
  Grow("db", 300, 590);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("batch"));
}

TEST_F(MemoryGuardTest, ALeakThatHoldsTheMemoryGoesInPlaceOfTheQueryThatAsksForTheRest) {
  Start("db", 130);
  for (const Duration pause : {Duration(1ms), Duration(100ms), Duration(1h)}) {
    Set("db", 130);
    Start("leak", 20);
    Pass(5s);
    Grow("leak", 20, 700, pause);
    Pass(1min);
    Set("db", 300);
    ASSERT_GT(Badness("leak"), Badness("db")) << "the kernel is faster than the agent";
    Grow("db", 130, 270, 1ms);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak", "leak", "leak"));
}

TEST_F(MemoryGuardTest, AnEvictionThatDidNotHelpIsNotRepeated) {
  Start("leak", 700);  // it grew before the agent started
  for (int query = 0; query < 2; ++query) {
    Start("db", 130);
    Pass(1h);
    Grow("db", 130, 270, 1ms);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("db", "leak"));
}

TEST_F(MemoryGuardTest, AReplicaThatDoesNotFitBesideAProcessOutsideCostsNoStableOne) {
  Start("cache", 600);
  outside_ = 380 << 20;
  Pass(10s);
  for (int start = 0; start < 3; ++start) {
    Start("web", 15);
    Pass(10s);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("web", "web", "web"));
}

TEST_F(MemoryGuardTest, ATinyReplicaIsNotEvictedAgainBesideAnOldLeakAndASmallProcessOutside) {
  Start("leak", 830);
  outside_ = 100 << 20;
  Pass(10s);
  Start("proxy", 6);
  for (int start = 0; start < 2; ++start) {
    Start("web", 8);
    Pass(10s);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("web", "leak"));
}

TEST_F(MemoryGuardTest, AKillByTheKernelThatDidNotHelpIsNotRepeated) {
  Start("leak", 700);
  Start("db", 130);
  Pass(10s);
  users_.back().kernel_kills = 1;
  Pass(61s);
  Set("db", 300);
  EXPECT_GT(Badness("leak"), Badness("db"));
}

TEST_F(MemoryGuardTest, ADatabaseThatFilledItsCacheIsNotBlamedForASmallLeak) {
  Start("db", 20);
  users_.back().keeps_data = true;
  Grow("db", 20, 820);
  for (int round = 0; round < 3; ++round) {
    Start("leak", 10);
    Pass(10s);
    Grow("leak", 10, 170);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak", "leak", "leak"));
}

TEST_F(MemoryGuardTest, ALeakGoesAlsoWhereSomethingElseTookTheLastMemory) {
  Start("db", 130);
  Start("leak", 20);
  Grow("leak", 20, 730);
  Grow("outside", 0, 85);
  Grow("db", 130, 180);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak"));
}

TEST_F(MemoryGuardTest, ALevelThatShowsAnEvictionLateCostsNoOtherWork) {
  Start("db", 130);
  Start("leak", 20);
  Grow("leak", 20, 700);
  Grow("db", 130, 270);
  for (const std::uint64_t used : {240, 260, 280}) {
    Set("db", used);
    outside_ = (940 - used) << 20;
    Pass(1s);
  }
  EXPECT_THAT(evicted_, ::testing::ElementsAre("leak"));
}

TEST_F(MemoryGuardTest, BackupsAndSurplusReplicasGoBeforeAnOnlyReplicaThatLeaks) {
  Start("db", 400);
  StartSurplus("web", 100);
  StartBackup(40);
  Grow("db", 400, 850);
  Grow("db", 798, 890);
  Grow("db", 838, 990);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("backup", "web", "db"));
}

TEST_F(MemoryGuardTest, ASurplusReplicaThatAlwaysReturnsDoesNotShieldALeak) {
  Start("leak", 400);
  for (std::uint64_t used = 400; used < 970 && std::ranges::count(evicted_, "leak") == 0; ++used) {
    if (users_.size() == 1) StartSurplus("web", 20);
    Grow("leak", used, used);
  }
  EXPECT_THAT(evicted_, ::testing::Contains("leak"));
}

TEST_F(MemoryGuardTest, ALeakGoesItselfIfASurplusReplicaOfItsServiceServes) {
  Start("web", 400);
  StartSurplus("web", 50);
  StartSurplus("api", 100);
  Grow("web", 400, 840);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("web"));
}

TEST_F(MemoryGuardTest, TheKernelTakesBackupsAndSurplusReplicasBeforeADatabaseThatHasJustGrown) {
  Start("db", 600);
  Start("small", 20);
  StartSurplus("web", 30);
  StartBackup(10);
  Look();
  EXPECT_GT(Badness("backup"), Badness("web"));
  EXPECT_GT(Badness("web"), Badness("db"));
  EXPECT_GT(Badness("db"), Badness("small"));
}

TEST_F(MemoryGuardTest, ASecondCopyMayUseAPartOfTheFloor) {
  Start("db", 660);
  Start("web", 0);
  StartSurplus("web", 150);
  Pass(10s);
  Grow("web", 0, 150);
  Pass(10s);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
}

// A busy box takes no sample between the end of one second copy and the start of the next.
TEST_F(MemoryGuardTest, SoMayTheSecondCopiesOfTwoServicesInARow) {
  Start("db", 670);
  Start("two", 70);
  Start("old", 150);
  Pass(10s);
  End("old");
  Start("one", 151);
  StartSurplus("two", 70);
  users_.back().is_serving = false;
  Pass(10s);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
}

TEST_F(MemoryGuardTest, AFirstCopyThatIsEndingCountsWithItsFormerSize) {
  Start("db", 680);
  StartSurplus("web", 150);
  users_.back().is_serving = false;
  Pass(10s);
  Start("web", 150);
  Set("web", 125);
  Pass(10s);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
}

TEST_F(MemoryGuardTest, ABackupMayUseMostOfTheFloor) {
  Start("db", 930);
  Pass(10s);
  StartBackup(0);
  Grow("backup", 0, 50);
  Pass(10s);
  EXPECT_THAT(evicted_, ::testing::IsEmpty());
  Grow("backup", 50, 69);
  EXPECT_THAT(evicted_, ::testing::ElementsAre("backup"));
}

}  // namespace
}  // namespace hs
