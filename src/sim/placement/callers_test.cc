#include "sim/placement/callers.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs::sim {
namespace {

TEST(Callers, FiveMinutesAfterASwitchAThirdOfTheBytesCrossZones) {
  const CallsFigure without = RunSwitchedCalls(1, false), with = RunSwitchedCalls(1, true);
  EXPECT_GT(with.zone_bytes_s, 0) << "one replica stays away";
  EXPECT_LE(with.zone_bytes_s * 3, without.zone_bytes_s);
}

TEST(Callers, WhenAllAgentsStartAgainNothingMovesBack) {
  World world({.seed = 3, .hosts = 3, .tunables = {.probe_interval = 2s}, .zones = {"a", "b", "c"}});
  Ledger ledger(world);
  for (HostIndex i = 0; i < world.size(); ++i) world.StartAgent(i);
  ASSERT_TRUE(world.RunUntilTrue(60s, [&] { return Converged(world, false); }));
  Callers callers(world, ledger, Prng(3), 6, true);
  callers.OnlyApi();
  callers.Begin();
  ASSERT_EQ(Answering(world, "talk-api")[0], 5u);
  for (HostIndex i = 0; i < world.size(); ++i) world.KillAgent(i);
  for (HostIndex i = 0; i < world.size(); ++i) world.StartAgent(i);
  callers.HoldStill(5min);
  EXPECT_THAT(callers.violations(), testing::IsEmpty());
}

}  // namespace
}  // namespace hs::sim
