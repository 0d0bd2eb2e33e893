// What a mirror does when a disk hangs or is slow. Box 0 writes at first, and box 1 follows.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "sim/mirror/small_cluster.h"

namespace hs::sim {
namespace {

class MirrorOnSickDisk : public testing::TestWithParam<bool> {
 protected:
  void Begin(const SmallClusterOptions& options = {}) {
    cluster_.emplace(options);
    c().AddVolume("a", 0);
    c().SetBoxes(0, 1);
    ASSERT_TRUE(c().RunUntil(40s, [&] { return c().IsProtected(); }));
    c().RunFor(3s);
  }
  void TearDown() override {
    c().Heal();
    EXPECT_TRUE(c().RunUntil(60s, [&] { return c().IsProtected(); })) << c().Describe();
    EXPECT_THAT(c().checker().violations(), testing::IsEmpty());
  }

  SmallCluster& c() { return cluster_.value(); }
  void Hang(std::size_t box) { c().HangDisk(box, /*silent=*/GetParam()); }
  bool WritesResumeWithin(Duration limit) {
    const std::uint64_t before = c().checker().acknowledged();
    return c().RunUntil(limit, [&] { return c().checker().acknowledged() > before + 3; });
  }
  std::size_t Writer() { return c().BoxIndex(c().hosts().etcd_record().writer).value(); }

  std::optional<SmallCluster> cluster_;
};

TEST_P(MirrorOnSickDisk, TheFollowerTakesOverFromAHungWriter) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Begin({.seed = seed});
    Hang(0);
    EXPECT_TRUE(WritesResumeWithin(20s)) << c().Describe();
    EXPECT_EQ(Writer(), 1U);
  }
}

TEST_P(MirrorOnSickDisk, AFormerWriterWithALostRequestGivesItsCopyUp) {
  Begin();
  Hang(0);
  c().hosts().LoseRequest(0);
  c().RunFor(60s);
  c().Heal();
  EXPECT_FALSE(c().RunUntil(20s, [&] { return c().Is(0, MirrorState::kUnable); }))
      << "the hang does not count";
  EXPECT_TRUE(c().RunUntil(20s, [&] { return c().Is(0, MirrorState::kUnable); })) << c().Describe();
  c().PowerOff(0);
}

TEST_P(MirrorOnSickDisk, AWriterWithALostRequestSaysThatItsWritesAreHeld) {
  Begin();
  c().hosts().LoseRequest(0);
  c().RunFor(40s);
  EXPECT_TRUE(c().Is(0, MirrorState::kHeld)) << c().Describe();
  EXPECT_EQ(c().decisions().at("mirror.failed"), 1U);
  c().PowerOff(0);
}

TEST_P(MirrorOnSickDisk, AHungFollowerIsDropped) {
  Begin();
  Hang(1);
  EXPECT_TRUE(WritesResumeWithin(20s)) << c().Describe();
  c().RunFor(60s);
  EXPECT_EQ(Writer(), 0U);
}

TEST_P(MirrorOnSickDisk, TwoHungDisksCauseNoFailover) {
  Begin();
  Hang(0);
  Hang(1);
  c().RunFor(90s);
  c().Heal();
  EXPECT_TRUE(WritesResumeWithin(20s)) << c().Describe();
  EXPECT_EQ(Writer(), 0U);
}

TEST_P(MirrorOnSickDisk, AShortHangAndASlowDiskCauseNoFailover) {
  Begin();
  Hang(0);
  c().RunFor(8s);
  c().Heal();
  c().SlowDisk(0, 8s, 120s);
  EXPECT_EQ(Writer(), 0U);
}

TEST_P(MirrorOnSickDisk, MorePatienceDelaysTheTakeover) {
  Begin({.patience = 6s});
  Hang(0);
  EXPECT_FALSE(WritesResumeWithin(35s));
  EXPECT_TRUE(WritesResumeWithin(35s)) << c().Describe();
}

TEST_P(MirrorOnSickDisk, AFileSystemWithAnErrorIsMountedAgainOnItsBox) {
  Begin();
  c().hosts().BreakFiles(0);
  EXPECT_TRUE(WritesResumeWithin(20s)) << c().Describe();
  EXPECT_EQ(Writer(), 0U);
}

INSTANTIATE_TEST_SUITE_P(AgentBlocked, MirrorOnSickDisk, testing::Bool());

}  // namespace
}  // namespace hs::sim
