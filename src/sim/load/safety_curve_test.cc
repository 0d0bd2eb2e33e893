#include "sim/load/safety_curve.h"

#include <gtest/gtest.h>

#include "sim/load/hpa.h"

namespace hs::sim {
namespace {

RehearsalOptions Bursty(std::uint32_t safety) {
  RehearsalOptions options;
  ServiceSpec web{.name = "web", .command = {"serve"}};
  web.scale = ScaleSpec{.min = 1, .max = 12, .safety = safety};
  options.stack = {"shop", {web}};
  options.traffic.service = "web";
  for (int t = 0; t < 200; ++t) options.traffic.rate.push_back(t % 100 >= 50 && t % 100 < 70 ? 800 : 20);
  return options;
}

TEST(SafetyCurve, ItsPointIsNearWhatAWholeClusterDoes) {
  const RehearsalOptions options = Bursty(7);
  const auto curve = MeasureSafetyCurve(options);
  const auto rehearsal = Rehearse(options);
  ASSERT_TRUE(curve && rehearsal);
  double wanted = 0;
  for (const RehearsalSecond& second : rehearsal->seconds) wanted += second.wanted / 200.0;
  EXPECT_EQ(curve->own.safety, 7u);
  EXPECT_NEAR(curve->own.replicas, wanted, 0.25 * wanted);
  EXPECT_GT(curve->points.back().replicas, 2 * wanted) << "the safest is far from it";
  EXPECT_LE(curve->points.back().replicas, 12) << "never above max";
}

TEST(SafetyAtCost, NeverCostsMore) {
  const auto cost = [](std::uint32_t safety) { return 10.0 + safety; };
  EXPECT_EQ(SafetyAtCost(47.5, cost), 37u);
  EXPECT_EQ(SafetyAtCost(11, cost), 1u);
  EXPECT_EQ(SafetyAtCost(1000, cost), 100u);
  EXPECT_EQ(SafetyAtCost(10.9, cost), std::nullopt);
}

}  // namespace
}  // namespace hs::sim
