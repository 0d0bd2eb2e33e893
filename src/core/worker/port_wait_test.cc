#include "core/worker/port_wait.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/worker/supervisor.h"

namespace hs {
namespace {

class PortWaitTest : public ::testing::Test {
 protected:
  static constexpr NodeId kSelf{{7}};

  PortWaitTest() {
    spec_.name = "blog";
    spec_.container.emplace().port = 80;
    spec_.health = {.kind = HealthKind::kNone};
    now_.wall_ms = 1'000'000;
    supervisor_.emplace(tunables_, kSelf, std::vector<AdoptedReplica>{}, Prng(1), now_);
  }

  void Start(std::uint64_t number) {
    id_ = ReplicaId{number};
    SliceReceived order;
    order.slice.node = kSelf;
    order.slice.assignments = {{id_, spec_.name, HashOf(spec_), {}, "test"}};
    order.specs[id_] = spec_;
    supervisor_->Step(now_, order);
    supervisor_->Step(now_, ReplicaStarted{id_, 100, {IpAddress::V4(10, 0, 0, 2), 80}});
  }

  void Adopt(Duration age) {
    const AdoptedReplica found{
        .id = id_, .spec = spec_, .alive = true, .started_ms = now_.wall_ms - ToMs(age)};
    supervisor_.emplace(tunables_, kSelf, std::vector{found}, Prng(1), now_);
  }

  // Whole seconds until the newest replica serves. Its port opens after `opens`.
  std::int64_t SecondsToServe(Duration opens, Endpoint elsewhere = {}) {
    const Time since = now_.mono;
    for (; !IsServing(supervisor_->statuses().back()) && now_.mono - since < 5min; now_.mono += 10ms) {
      for (const SupervisorOutput& output : supervisor_->Step(now_, Tick{})) {
        if (const auto* probe = std::get_if<ProbeReplica>(&output))
          supervisor_->Step(now_, ProbeResult{id_, probe->probe, now_.mono - since >= opens, "", elsewhere});
      }
    }
    return ToMs(now_.mono - since) / 1000;
  }

  Tunables tunables_;
  ServiceSpec spec_;
  Now now_;
  ReplicaId id_{1};
  std::optional<Supervisor> supervisor_;
};

TEST_F(PortWaitTest, AContainerHasStartedWhenItsPortAccepts) {
  Start(1);
  EXPECT_EQ(SecondsToServe(12s), 12);
  Start(2);
  EXPECT_EQ(SecondsToServe(0s), 1) << "one that ends at once must not pass";
}

TEST_F(PortWaitTest, APortThatNeverOpensIsAwaitedOnceForEachVersion) {
  Start(1);
  EXPECT_EQ(SecondsToServe(1h), 30);
  Start(2);
  EXPECT_EQ(SecondsToServe(1h), 1);
  spec_.command = {"another"};
  Start(3);
  EXPECT_EQ(SecondsToServe(7s), 7);
}

TEST_F(PortWaitTest, AnotherPortCountsAfterFiveSecondsAndIsNotItsAddress) {
  Start(1);
  EXPECT_EQ(SecondsToServe(1h, {IpAddress::V4(0, 0, 0, 0), 8080}), 6);
  EXPECT_EQ(supervisor_->statuses().back().address.port, 80);
}

TEST_F(PortWaitTest, ARestartedAgentGoesOnWaitingOnlyForAYoungReplicaThatListensNowhere) {
  Adopt(10s);
  EXPECT_EQ(SecondsToServe(1h), 20);
  Adopt(10s);
  EXPECT_EQ(SecondsToServe(1h, {IpAddress::V4(0, 0, 0, 0), 8080}), 0);
  Adopt(1min);
  EXPECT_EQ(SecondsToServe(1h), 0);
}

TEST_F(PortWaitTest, NothingIsAwaitedForUdpOrWhereTheCheckIsDisabled) {
  EXPECT_TRUE(AwaitsPort(spec_));
  ServiceSpec udp = spec_;
  udp.ports.emplace_back().udp = true;
  udp.ports.back().target = 80;
  EXPECT_FALSE(AwaitsPort(udp));
  spec_.health.interval = 30s;
  EXPECT_FALSE(AwaitsPort(spec_));
}

}  // namespace
}  // namespace hs
