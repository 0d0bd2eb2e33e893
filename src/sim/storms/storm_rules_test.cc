#include "sim/storms/storm_rules.h"

#include <gtest/gtest.h>

#include <set>

namespace hs::sim {
namespace {

TEST(StormRules, TheFirstSeedsDrawEveryUpset) {
  std::set<Upset> drawn;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) drawn.insert(DrawStormSite(seed).upset);
  EXPECT_EQ(drawn.size(), UpsetTable().size());
  for (std::size_t i = 0; i < UpsetTable().size(); ++i)
    EXPECT_EQ(UpsetTable()[i].upset, static_cast<Upset>(i));
}

TEST(StormRules, AUsualSiteWithoutLimitsBreaksThemInAStorm) {
  const StormSite site{.seed = 1, .spread = 0.3, .assets = 5, .visitors = 100};
  ASSERT_TRUE(IsUsualStormSite(site));
  const StormOutcome with = RunStormSite(site, true), without = RunStormSite(site, false);
  EXPECT_EQ(BrokenRule(site, with, without), "");
  EXPECT_FALSE(MissesTarget(site, with, without));
  EXPECT_NE(BrokenRule(site, without, without), "");
  EXPECT_TRUE(MissesTarget(site, without, without));
}

TEST(StormRules, RefusalsByAnAppWithRoomAndALateRecoveryBreakThem) {
  const StormSite jump{.upset = Upset::kJump}, lock{.upset = Upset::kLock, .pause = 15};
  EXPECT_EQ(BrokenRule(jump, {.served = 1}, {.served = 1}), "");
  EXPECT_NE(BrokenRule(jump, {.served = 0.8}, {.served = 1}), "");
  EXPECT_NE(BrokenRule(lock, {.served = 1, .normal_after = 15}, {}), "");
  EXPECT_NE(BrokenRule(lock, {.served = 1, .refused_at_end = 1}, {}), "");
}

// These means are about three standard errors below those of thousands of seeds, so a change of luck passes.
TEST(StormRules, DrawnSitesAreServed) {
  double overloads = 0, overloads_served = 0, others = 0, others_served = 0;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const StormSite site = DrawStormSite(seed);
    ++(IsOverload(site.upset) ? overloads : others);
    (IsOverload(site.upset) ? overloads_served : others_served) += RunStormSite(site, true).served;
  }
  EXPECT_GT(overloads_served / overloads, 0.8);
  EXPECT_GT(others_served / others, 0.9);
}

}  // namespace
}  // namespace hs::sim
