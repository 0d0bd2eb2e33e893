#include "sim/pool/pool_rehearsal.h"

#include <gtest/gtest.h>

namespace hs::sim {
namespace {

Result<PoolRehearsal> RehearseRates(std::vector<double> rates, std::uint32_t millicores = 1000) {
  ServiceSpec web{.name = "web"};
  web.scale = ScaleSpec{.min = 1, .max = 100};
  web.reserve.cpu_millicores = millicores;
  return RehearsePool({.stack = {"shop", {web}}, .traffic = {.service = "web", .rate = std::move(rates)}},
                      {.spec = {.name = "burst", .max = 10}, .box = {4000, 8ULL << 30}});
}

TEST(PoolRehearsal, ConstantLoadOrdersNothingAndGivesNothingBack) {
  const PoolCost cost = RehearseRates(std::vector<double>(7200, 1900)).value().own;
  EXPECT_GE(cost.pool_hours, 3.99);
  EXPECT_EQ(cost.orders + cost.returns, 0);
  EXPECT_EQ(cost.missing_percent, 0);
}

TEST(PoolRehearsal, ASuddenPeakMissesCapacityUntilBoxesJoinAndThenTheyAllGo) {
  std::vector<double> rates(9000, 200);
  std::fill_n(rates.begin() + 4000, 1740, 2000);
  const PoolRehearsal rehearsal = RehearseRates(rates).value();
  EXPECT_NEAR(rehearsal.clairvoyant.pool_hours, 1, 1e-6);
  for (const PoolCost& cost : {rehearsal.own, rehearsal.kubernetes}) {
    EXPECT_GE(cost.orders, 2);
    EXPECT_EQ(cost.returns, cost.orders);
    EXPECT_GT(cost.missing_percent, 100 * 0.4 * 60 / 9000);
  }
}

TEST(PoolRehearsal, RefusesAServiceThatAlwaysOrNeverFits) {
  EXPECT_FALSE(RehearseRates(std::vector<double>(100, 1), 0));
  EXPECT_FALSE(RehearseRates(std::vector<double>(100, 1), 5000));
}

}  // namespace
}  // namespace hs::sim
