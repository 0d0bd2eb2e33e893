#include "api/why/futile_scaling.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/conditions/site_scene_test.h"

namespace hs {
namespace {

TEST(WhyFutileScaling, ComesFirstAndPromisesNoMoreReplicas) {
  SiteScene site;
  site.Service("web").fixed = false;
  site.Service("web").spec.scale = ScaleSpec{.min = 1, .max = 20};
  site.view.steady.pending.emplace_back("the verdict", Reason{ReasonCode::kScalingFutile, "web", "db"});
  EXPECT_EQ(Explain(site.View(), "web")->cause, "the verdict");
  EXPECT_EQ(Explain(site.View(), "web")->code, ReasonCode::kScalingFutile);
  EXPECT_TRUE(Explain(site.View(), "db")->well);

  site.view.service_loads["web"] = {.service = "web", .arrivals_s = 100, .refused_s = 80};
  const Why why = Explain(site.View(), "web").value();
  EXPECT_EQ(why.cause, "the verdict; web refuses 80.0 of 100.0 requests/s");
  EXPECT_EQ(why.code, ReasonCode::kLosesRequests);
  EXPECT_THAT(why.advice.at(0), testing::StartsWith("give db more capacity"));
  EXPECT_THAT(why.advice, testing::Not(testing::Contains(testing::HasSubstr("no action is needed"))));
}

}  // namespace
}  // namespace hs
