// Boxes that shut down in order, in the simulated world.
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/intent/keys.h"
#include "sim/checkers.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

class Rebooting : public ::testing::Test {
 protected:
  static ServiceSpec Web(std::uint32_t replicas) {
    return {.name = "web", .command = {"serve"}, .replicas = replicas};
  }
  void Begin(std::size_t hosts, std::vector<ServiceSpec> services) {
    world_ = std::make_unique<World>(WorldOptions{.seed = 7, .hosts = hosts});
    for (HostIndex i = 0; i < hosts; ++i) {
      world_->StartAgent(i);
      world_->RunFor(20ms);
    }
    Write(StackKey("shop", 1), StackSpec{"shop", std::move(services)});
    ASSERT_TRUE(Settles());
  }
  void Write(std::string key, DocumentBody body) {
    world_->Write(0, {{std::move(key), std::move(body)}}, [](const Result<Stamp>&) {});
    world_->RunFor(10s);
  }
  bool Settles() {
    return world_->RunUntilTrue(180s, [this] { return Converged(*world_); });
  }
  std::size_t ServingOn(HostIndex index) const {
    return std::ranges::count_if(world_->host(index).processes,
                                 [this](const auto& entry) { return entry.second.Answers(world_->now()); });
  }
  std::size_t Serving() const {
    std::size_t count = 0;
    for (HostIndex i = 0; i < world_->size(); ++i) count += ServingOn(i);
    return count;
  }
  // Returns the least number of replicas that served meanwhile.
  std::size_t ShutDown(const std::vector<HostIndex>& boxes, Duration limit = 15s) {
    for (const HostIndex index : boxes) world_->Feed(index, LeaveRequested{.returns = true});
    std::size_t least = Serving();
    const auto ended = [&] {
      least = std::min(least, Serving());
      return std::ranges::none_of(boxes, [this](HostIndex index) { return world_->host(index).Running(); });
    };
    EXPECT_TRUE(world_->RunUntilTrue(limit, ended, 10ms));
    world_->RunFor(200ms);
    for (const HostIndex index : boxes) {
      EXPECT_EQ(ServingOn(index), 0U);
      world_->PowerOff(index);
    }
    return least;
  }
  void Boot(HostIndex index) {
    world_->PowerOn(index);
    world_->StartAgent(index);
  }
  bool IsDrained(HostIndex index) const {
    const Document* drain = world_->host(0).node->FindDocument(DrainKey(world_->host(index).disk.node));
    return drain != nullptr && !drain->IsTombstone();
  }

  std::unique_ptr<World> world_;
};

TEST_F(Rebooting, EachBoxInTurnTwiceWithoutALackOfReplicasOrAQuarantine) {
  Begin(3, {Web(3)});
  for (HostIndex turn = 0; turn < 6; ++turn) {
    const HostIndex index = turn / 2;
    EXPECT_EQ(ShutDown({index}), 3U) << "turn " << turn;
    Boot(index);
    world_->RunFor(3s);
    const Member& seen = world_->host((index + 1) % 3).node->Members().at(world_->host(index).disk.node);
    EXPECT_EQ(seen.state, MemberState::kAlive);
    EXPECT_LT(seen.quarantined_until, world_->now());
    ASSERT_TRUE(Settles());
    EXPECT_EQ(ServingOn(index), 1U);
  }
}

TEST_F(Rebooting, TheDrainsOfPeopleStayAsTheyAre) {
  Begin(3, {Web(3)});
  Write(DrainKey(world_->host(1).disk.node), DrainOrder{world_->host(1).disk.node});
  ShutDown({1, 2});
  EXPECT_FALSE(IsDrained(2));
  Boot(1);
  Boot(2);
  ASSERT_TRUE(Settles());
  EXPECT_TRUE(IsDrained(1));
  EXPECT_FALSE(IsDrained(2));
}

TEST_F(Rebooting, AllBoxesAtOnceWaitForNobody) {
  ServiceSpec once = Web(3);
  once.name = "once";
  once.restart.when = RestartWhen::kNo;
  Begin(3, {once, Web(3)});
  ShutDown({0, 1, 2}, 7s);
  for (HostIndex i = 0; i < 3; ++i) Boot(i);
  ASSERT_TRUE(Settles());
  EXPECT_EQ(Serving(), 6U);
}

TEST_F(Rebooting, WorkMovesFromABoxWhoseDiskIsFull) {
  Begin(3, {Web(3)});
  world_->FillDisk(1);
  EXPECT_EQ(ShutDown({1}), 3U);
}

TEST_F(Rebooting, WorkWithoutRoomElsewhereStopsSoon) {
  ServiceSpec large = Web(2);
  large.reserve.cpu_millicores = 3000;
  Begin(2, {large});
  EXPECT_EQ(ShutDown({1}), 1U);
}

TEST_F(Rebooting, TheOtherOfTwoBoxesKeepsASingletonThatPauses) {
  ServiceSpec single = Web(1);
  single.singleton = Singleton::kPause;
  Begin(2, {single});
  ShutDown({ServingOn(0) == 1 ? 0U : 1U});
  world_->RunFor(60s);
  EXPECT_EQ(Serving(), 1U);
}

}  // namespace
}  // namespace hs::sim
