#include <gtest/gtest.h>

#include <set>

#include "sim/sites/site_run.h"

namespace hs::sim {
namespace {

// Returns the second at which the outage is found, or -1.
int SecondOfOutage(int gap_seconds, bool (*fails)(int second)) {
  OutageDetector detector;
  for (int second = 0; second < 1000; second += gap_seconds) {
    if (detector.RecordRequest(Time(1s * second), fails(second))) return second;
  }
  return -1;
}

TEST(SiteRules, AnOutageTakesTwoMinutesAndTenRequests) {
  EXPECT_EQ(SecondOfOutage(1, [](int second) { return second >= 100; }), 220);
  EXPECT_EQ(SecondOfOutage(20, [](int second) { return second >= 100; }), 280);
  EXPECT_EQ(SecondOfOutage(1, [](int second) { return second % 2 == 0; }), 120);
  EXPECT_EQ(SecondOfOutage(1, [](int second) { return second < 110; }), -1);
  EXPECT_EQ(SecondOfOutage(1, [](int second) { return second % 120 < 20; }), -1);
}

TEST(SiteRules, UsersAreWorseOffOnlyBeyondChance) {
  const auto is_worse = [](const SiteOutcome& with, const SiteOutcome& without) {
    return !JudgeSite({}, with, without).worse.empty();
  };
  EXPECT_FALSE(is_worse({.failed = 4}, {}));
  EXPECT_TRUE(is_worse({.failed = 5}, {}));
  EXPECT_FALSE(is_worse({.failed = 125}, {.failed = 100}));
  EXPECT_TRUE(is_worse({.failed = 135}, {.failed = 100}));
  EXPECT_TRUE(is_worse({.slow = 5}, {}));
  EXPECT_TRUE(is_worse({.work_lost = 1}, {}));
  EXPECT_TRUE(is_worse({.users_logged_out = 1}, {}));
  EXPECT_FALSE(is_worse({.users_logged_out = 1}, {.failed = 50}));
}

TEST(DrawnSites, MostAreSmallAndEachSicknessMeetsEachWayOfReachingTheApp) {
  std::set<std::pair<SiteSickness, SiteReach>> pairs;
  int small = 0;
  for (std::uint64_t seed = 1; seed <= 2000; ++seed) {
    const Site site = DrawSite(seed);
    pairs.emplace(site.sickness, site.reach);
    small += site.replicas <= 2 && site.rate <= 2 ? 1 : 0;
  }
  EXPECT_EQ(pairs.size(), 3 * kSiteSicknesses);
  EXPECT_GT(small, 1000);
}

TEST(DrawnSites, AHealthySiteServesTheSameRequestsInBothRunsAndReplays) {
  const Site site{
      .boxes = 2, .reach = SiteReach::kName, .volume = true, .database = true, .lead = 20s, .sequel = 20s};
  const SiteOutcome with = RunSite(site, true), without = RunSite(site, false);
  EXPECT_GT(with.requests, 20U);
  EXPECT_EQ(with.requests, without.requests);
  EXPECT_EQ(with.failed + without.failed, 0U);
  EXPECT_EQ(with.digest, RunSite(site, true).digest);
}

TEST(DrawnSites, ASlowRolloutThatIsRolledBackRaisesAnAlert) {
  const Site site{.replicas = 8,
                  .rate = 0.2,
                  .habits = {.listens_after = 14s},
                  .change = SiteChange::kDeploy,
                  .sickness = SiteSickness::kVersion404,
                  .sequel = 300s};
  const SiteOutcome outcome = RunSite(site, true);
  EXPECT_TRUE(outcome.reverted);
  EXPECT_EQ(outcome.alerts, std::vector<std::string>{"app: the new version was rolled back"});
}

// Returns the seconds from the sickness's start to the first line of the trace that has `text`.
double SecondsUntil(const SiteOutcome& outcome, std::string_view text) {
  for (const std::string& line : outcome.trace) {
    if (line.contains(text)) return std::stod(line);
  }
  return 1e9;
}

TEST(DrawnSites, AnOnlyReplicaThatHangsIsReportedAndRestartedAlthoughItsClientsLeaveAtOnce) {
  for (const SiteReach reach : {SiteReach::kRoute, SiteReach::kPort}) {
    const SiteOutcome outcome = RunSite(
        {.seed = 1, .reach = reach, .patience = 1s, .sickness = SiteSickness::kReplicaHangs, .sequel = 90s},
        true);
    EXPECT_LT(SecondsUntil(outcome, "service.failing"), 38);
    EXPECT_LT(SecondsUntil(outcome, "it hung"), 65);
  }
}

TEST(DrawnSites, OneOfTwoReplicasThatFailsRareRequestsIsReplaced) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    const SiteOutcome outcome =
        RunSite({.seed = seed, .replicas = 2, .rate = 0.5, .sickness = SiteSickness::kReplicaFails}, true);
    EXPECT_LT(SecondsUntil(outcome, "replica.ejected"), 50) << seed;
    EXPECT_LE(outcome.failed, 18U) << seed;
  }
}

TEST(DrawnSites, HardSeedsBreakNoRule) {
  for (const auto& [seed, why] : {std::pair(1121, "the first answer after a slow start is a usual 404"),
                                  std::pair(1257, "sticky users reach a bad version after its rollout"),
                                  std::pair(1625, "a version answers 503 while it starts, and then 500"),
                                  std::pair(1400, "the successor of a slow replica answers 503 at first")}) {
    Site site = DrawSite(seed);
    site.sequel = 80s;
    EXPECT_EQ(JudgeSite(site, RunSite(site, true), RunSite(site, false)).Text(), "") << why;
  }
}

TEST(DrawnSites, HardSeedsOfFullLengthBreakNoRule) {
  for (const auto& [seed, why] :
       {std::pair(10026, "a version answers only 404 to very few requests"),
        std::pair(10313, "a replica hangs while another one answers long reports"),
        std::pair(11741, "stray errors meet the 503s of a slow rollout"),
        std::pair(20338, "an outside API hangs while long polls still end"),
        std::pair(588, "few sticky users reach a bad version that starts slowly"),
        std::pair(1596, "a sticky replica holds only long polls"),
        std::pair(1414, "a few long polls pile up at a low rate"),
        std::pair(11582, "the first new replica holds only long polls"),
        std::pair(11591, "the first requests include fewer long polls than usual")}) {
    const Site site = DrawSite(seed);
    EXPECT_EQ(JudgeSite(site, RunSite(site, true), RunSite(site, false)).Text(), "") << why;
  }
}

TEST(DrawnSites, TheJudgeRejectsARunWhoseReflexesDoNothing) {
  const Site site{.change = SiteChange::kDeploy, .sickness = SiteSickness::kVersion500};
  const SiteOutcome healed = RunSite(site, true), blind = RunSite(site, false);
  EXPECT_EQ(JudgeSite(site, healed, blind).Text(), "");
  const SiteFindings swapped = JudgeSite(site, blind, healed);
  EXPECT_NE(swapped.worse, "");
  EXPECT_NE(swapped.unreported, "");
  EXPECT_NE(swapped.late_rollback, "");
  EXPECT_NE(JudgeSite({}, healed, blind).false_alarm, "");
}

}  // namespace
}  // namespace hs::sim
