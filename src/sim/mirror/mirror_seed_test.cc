#include "sim/mirror/mirror_seed.h"

#include <gtest/gtest.h>

#include "base/seeds_test.h"

namespace hs::sim {
namespace {

TEST(MirrorSimulation, NoAcknowledgedWriteIsLostAndTwoCopiesServeAfterTheFaults) {
  std::map<std::string, std::uint64_t> counts;
  for (std::uint64_t seed = 1; seed <= SeedsOr(200); ++seed) {
    const MirrorSeedResult result = RunMirrorSeed(seed);
    ASSERT_TRUE(result.violations.empty())
        << RunMirrorSeed(seed, true).trace << "seed " << seed << ": " << result.violations[0];
    for (const auto& [name, count] : result.counts) counts[name] += count;
  }
  for (const char* name :
       {"acknowledged", "mirror.writer", "mirror.alone", "mirror.replaced", "mirror.forced",
        "mirror.set-aside", "mirror.ended", "mirror.compared", "mirror.disk-failed", "etcd lost",
        "snapshot restored", "disk hangs", "disk slow", "mirror.fs-repaired"})
    EXPECT_GT(counts[name], 0U) << name;
}

TEST(MirrorSeed, RunsTheSameWayTwice) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed)
    EXPECT_EQ(RunMirrorSeed(seed, true).trace, RunMirrorSeed(seed, true).trace);
}

}  // namespace
}  // namespace hs::sim
