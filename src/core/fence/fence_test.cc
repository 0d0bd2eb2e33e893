#include "core/fence/fence.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

struct FenceScene {
  static NodeId Id(std::uint8_t number) {
    NodeId id;
    id.bytes[0] = number;
    return id;
  }

  // One call, if the lease has one, whose answer takes `delay`.
  void Ask(FenceLease& lease, bool wanted = true, bool answered = true, Duration delay = 0s) {
    const auto ask = lease.Step(now, wanted, &member_list);
    if (!ask) return;
    const bool refused = ask->expected && ask->expected->generation != key.generation;
    if (ask->expected && !refused && ask->expected->revision == key.revision)
      key = {key.generation, key.revision + 1, ask->value};
    now += delay;
    lease.Answered(now, answered && !refused ? std::optional(key) : std::nullopt);
  }
  bool Holds(const FenceLease& lease) const { return lease.until() > now; }
  // How long it takes `lease` to get it, while `other` renews.
  Duration TimeToTake(FenceLease& lease, FenceLease* other = nullptr) {
    const Time began = now;
    for (; now < began + 1min; now += 100ms) {
      if (other != nullptr) Ask(*other);
      Ask(lease);
      if (Holds(lease)) break;
    }
    return now - began;
  }

  Time now = Time{} + 1h;
  MemberList member_list{.generation = 1, .phase = MemberListPhase::kOpen, .rested = true};
  FenceKey key{.generation = 1};
  FenceLease a{Id(1), BootId{1}};
  FenceLease b{Id(2), BootId{2}};
};

TEST(Fence, ALeaseThatIsRenewedIsNotTakenAndTheOtherBoxSaysWhoHasIt) {
  FenceScene scene;
  EXPECT_LT(scene.TimeToTake(scene.a), 1s);
  EXPECT_EQ(scene.TimeToTake(scene.b, &scene.a), 1min);
  const EngineFacts facts{.boxes = {{.id = FenceScene::Id(1), .name = "first"}}};
  EXPECT_TRUE(scene.a.HoldOf(scene.now, "db", facts).allows_start);
  EXPECT_THAT(scene.b.HoldOf(scene.now, "db", facts).why, testing::HasSubstr("which first holds"));
}

TEST(Fence, ALeaseThatIsNotRenewedIsTakenSecondsAfterItsEnd) {
  FenceScene scene;
  scene.TimeToTake(scene.a);
  EXPECT_LT(scene.TimeToTake(scene.b), kFenceWait + 1s);
  EXPECT_GE(scene.now, *scene.a.until() + 3s);
}

TEST(Fence, ALeaseCountsFromTheRequestAndNotFromTheAnswer) {
  FenceScene scene;
  scene.Ask(scene.a);
  const Time sent = scene.now;
  scene.Ask(scene.a, true, true, 10s);
  EXPECT_EQ(scene.a.until(), sent + kFenceHold);
  EXPECT_FALSE(scene.a.HoldOf(scene.now, "db", {}).allows_start);
}

TEST(Fence, AFreedLeaseIsTakenAtOnce) {
  FenceScene scene;
  scene.TimeToTake(scene.a);
  scene.Ask(scene.a, false);
  EXPECT_FALSE(scene.Holds(scene.a));
  scene.Ask(scene.a, false);
  EXPECT_TRUE(scene.a.IsDone());
  EXPECT_LT(scene.TimeToTake(scene.b), 1s);
}

TEST(Fence, TheHolderGoesOnAfterALostAnswerAndAfterARestartOfItsAgent) {
  FenceScene scene;
  scene.Ask(scene.a);
  scene.Ask(scene.a, true, false);
  EXPECT_FALSE(scene.Holds(scene.a));
  EXPECT_LT(scene.TimeToTake(scene.a), 1s);
  FenceLease again(FenceScene::Id(1), BootId{3});
  scene.Ask(again);
  EXPECT_EQ(again.until(), std::nullopt);
  EXPECT_LT(scene.TimeToTake(again), 1s);
}

TEST(Fence, ANewGenerationWaitsOutTheLeasesOfTheOldOne) {
  FenceScene scene;
  scene.TimeToTake(scene.a);
  scene.Ask(scene.b);
  scene.member_list = {.generation = 2, .phase = MemberListPhase::kOpen};
  scene.key = {.generation = 2};
  const Duration wait = scene.TimeToTake(scene.b);
  EXPECT_GE(wait, kFenceWait);
  EXPECT_LT(wait, kFenceWait + 1s);
}

}  // namespace
}  // namespace hs
