#include "sim/stage/stage.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace hs::sim {
namespace {

std::size_t HealthyOn(Stage& stage, const std::string& box) {
  const NodeView view = stage.node().View(stage.Clocks());
  std::size_t healthy = 0;
  for (const auto& [id, body] : view.reports) {
    const auto member = std::ranges::find(view.members, id, &Member::id);
    if (member == view.members.end() || !IsPresent(member->state)) continue;
    if (!box.empty() && member->meta->name != box) continue;
    for (const ReplicaStatus& status : std::get<NodeReport>(*body).replicas)
      healthy += IsServing(status) ? 1 : 0;
  }
  return healthy;
}

std::size_t Wanted(Stage& stage) {
  std::size_t wanted = 0;
  for (const DesiredService& service : stage.node().Services()) wanted += service.replicas;
  return wanted;
}

TEST(Stage, TheWorkOfAKilledBoxGoesElsewhereAndItComesBack) {
  Stage stage({.boxes = 20, .services = 30, .wall_ms = 1'800'000'000'000});
  ASSERT_TRUE(stage.Settle(60s)) << stage.node().Steady().pending.front().message;
  EXPECT_EQ(stage.node().Services().size(), 30U);
  ASSERT_GT(HealthyOn(stage, "box7"), 0U);
  EXPECT_FALSE(stage.Kill("box1")) << "the one that decides stays";
  EXPECT_FALSE(stage.Kill("nobody"));
  ASSERT_TRUE(stage.Kill("box7"));
  stage.RunFor(1s);
  EXPECT_EQ(HealthyOn(stage, "box7"), 0U) << "it is known to be gone";
  ASSERT_TRUE(stage.Settle(60s));
  EXPECT_GE(HealthyOn(stage, ""), Wanted(stage));
  ASSERT_TRUE(stage.Start("box7"));
  ASSERT_TRUE(stage.Settle(60s));
  const MemberTable& members = stage.node().Members();
  EXPECT_TRUE(
      std::ranges::all_of(members, [](const auto& row) { return row.second.state == MemberState::kAlive; }));
}

TEST(Stage, ATokenIsWrittenAsInARealCluster) {
  Stage stage({.boxes = 5, .services = 0, .wall_ms = 1'800'000'000'000});
  bool written = false;
  stage.Write({{"quota/services", QuotaDoc{.subject = "services", .replicas_max = 7}}}, "somebody",
              [&](const Result<Stamp>& done) { written = done.has_value(); });
  stage.RunFor(2s);
  EXPECT_TRUE(written);
}

}  // namespace
}  // namespace hs::sim
