#include "core/install/pool_plans.h"

#include <gtest/gtest.h>

namespace hs::install {
namespace {

class PoolPlans : public testing::Test {
 protected:
  Result<AddPlan> Plan() const {
    return PlanPoolAdd(box_, {"burst-1", "192.0.2.9", "", {{"zone", "b"}}}, cluster_, {}, {});
  }

  ClusterSeen cluster_{.id = "ours", .nodes = {{.id = "member", .name = "box1", .state = "alive"}}};
  BoxFacts box_{.hostname = "debian", .version = "0.4.0"};
};

TEST_F(PoolPlans, TheBoxGetsTheMachinesNameAndLabels) {
  EXPECT_EQ(Plan()->settings,
            "label = ssh=192.0.2.9  # set by its pool\nname = burst-1  # set by its pool\nlabel = zone=b  # "
            "set by its pool\n");
}

TEST_F(PoolPlans, OnlyAPoolsNodeThatThisClusterRemovedIsErased) {
  box_.active = true;
  for (const bool of_pool : {false, true}) {
    for (const auto& [cluster, node] :
         {std::pair("ours", "removed"), std::pair("ours", "member"), std::pair("other", "foreign")}) {
      box_.cluster = cluster;
      box_.node = node;
      box_.labels = {of_pool ? "homeostat.pool=burst" : "zone=a"};
      EXPECT_EQ(NeedsReset(box_, cluster_), of_pool && box_.node == "removed") << node;
      EXPECT_FALSE(Plan()) << node;
    }
  }
}

}  // namespace
}  // namespace hs::install
