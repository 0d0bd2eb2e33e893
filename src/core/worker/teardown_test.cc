#include "core/worker/teardown.h"

#include <gtest/gtest.h>

#include "core/intent/keys.h"

namespace hs {
namespace {

using HeldServices = std::map<std::string, std::string>;
constexpr WallMs kTeardownNow = 1'000'000;

// `web` depends on `api`, and that on `db`. Each has a replica on the one box.
class TeardownTest : public ::testing::Test {
 protected:
  TeardownTest() {
    StackSpec stack{"shop", {}};
    for (const char* name : {"api", "db", "web"}) {
      stack.services.push_back({.name = name, .command = {"serve"}, .http = HttpRoute{name}});
      report_.replicas.push_back({.service = name, .state = ReplicaState::kRunning, .pid = 7});
    }
    stack.services[0].depends_on = {{.service = "db"}};
    stack.services[2].depends_on = {{.service = "api"}};
    shop_[StackKey("shop", 1)] = {.key = StackKey("shop", 1), .body = stack};
    Ask(shop_, {1, 1, 1});
  }

  void Ask(const Documents& documents, const std::vector<std::uint32_t>& replicas) {
    wanted_.StacksMoved();
    wanted_.Read(documents);
    wanted_.SetReplicas(replicas);
  }

  HeldServices Held(MemberState state = MemberState::kAlive) const {
    const NodeId box{{7}};
    Member member;
    member.id = box;
    member.state = state;
    MemberTable members;
    members.emplace(box, member);
    NodeReports reports;
    reports.try_emplace(box, {&report_, 1});
    return HeldByCallers(wanted_, reports, members, kTeardownNow);
  }

  Documents shop_;
  Wanted wanted_;
  NodeReport report_;
};

TEST_F(TeardownTest, ARemovedStackEndsCallersFirst) {
  EXPECT_EQ(Held(), HeldServices{});
  Ask({}, {});
  EXPECT_EQ(Held(), (HeldServices{{"api", "web"}, {"db", "api"}}));
  report_.replicas[0].pid = 0;
  EXPECT_EQ(Held(), (HeldServices{{"db", "web"}})) << "also through one that does not run";
  report_.replicas.pop_back();
  EXPECT_EQ(Held(), HeldServices{});
}

TEST_F(TeardownTest, ADeployThatRemovesACallerAndItsDatabaseEndsTheCallerFirst) {
  std::vector<ServiceSpec>& services = std::get<StackSpec>(shop_.begin()->second.body).services;
  services = {{.name = "web", .command = {"serve"}}};
  Ask(shop_, {1});
  EXPECT_EQ(Held(), (HeldServices{{"db", "api"}}));
  services[0].networks = {{"shop_default", {"db"}, false}};
  Ask(shop_, {1});
  EXPECT_EQ(Held(), HeldServices{}) << "its name leads to another service";
}

TEST_F(TeardownTest, OnlyACallerThatStopsTooIsAwaited) {
  Ask(shop_, {0, 0, 1});
  EXPECT_EQ(Held(), (HeldServices{{"db", "api"}}));
}

TEST_F(TeardownTest, ACallerThatHangsOrIsOutOfSightIsNotAwaited) {
  Ask(shop_, {0, 0, 1});
  EXPECT_EQ(Held(MemberState::kUnreachable), HeldServices{});
  report_.replicas[0].state = ReplicaState::kStopping;
  report_.replicas[0].since_ms = kTeardownNow - 10'000;
  EXPECT_EQ(Held(), (HeldServices{{"db", "api"}}));
  report_.replicas[0].since_ms = kTeardownNow - 60'000;
  EXPECT_EQ(Held(), HeldServices{});
}

TEST_F(TeardownTest, DoorsKnowARemovedServiceWithoutItsRouteUntilItIsGoneOrBack) {
  Ask({}, {});
  wanted_.ForgetRemoved([](const std::string& service) { return service == "db"; });
  const std::vector<DesiredService> known = WithRemovedServices(wanted_);
  ASSERT_EQ(known.size(), 1U);
  EXPECT_EQ(known[0].spec.name, "db");
  EXPECT_FALSE(known[0].spec.http);
  Ask(shop_, {1, 1, 1});
  EXPECT_TRUE(wanted_.removed().empty());
}

}  // namespace
}  // namespace hs
