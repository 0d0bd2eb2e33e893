// A controller that was out of touch hears of new replicas before it gets the documents that ask for them.
#include "core/node/node_fixture_test.h"

namespace hs {
namespace {

class NodeReturnTest : public NodeFixture {
 protected:
  // Box 0 controls, and is the only one that may. A second service is deployed while its documents do not arrive.
  void DeployWithoutTheController() {
    const auto barred = [](BootState& boot) { boot.meta.labels["homeostat.controller"] = "never"; };
    Start(0);
    for (const int i : {1, 2}) Start(i, 0, barred);
    Start(3, 0);
    Run(15s);
    Deploy(1, {Service("web", 2)});
    ASSERT_TRUE(RunUntil([&] { return RunningInAll() == 2 && AllSteady(); }, 30s));
    ASSERT_EQ(ViewOf(1).controller, IdOf(0));
    without_documents_ = {0};
    boxes_.at(0).gone = true;
    Run(10s);
    Deploy(1, {Service("web", 2), Service("api", 3)}, 2);
    ASSERT_TRUE(RunUntil([&] { return RunningInAll() == 5; }, 30s));
    Write(3, DrainKey(IdOf(3)), DrainOrder{IdOf(3)});
    Run(10s);
    boxes_.at(3).gone = true;
    Run(10s);
  }

  std::size_t StopsOrdered() { return EventsOf(0, "plan.stop").size(); }
};

TEST_F(NodeReturnTest, AControllerThatWakesStopsNothingBeforeItHasTheDocuments) {
  ASSERT_NO_FATAL_FAILURE(DeployWithoutTheController());
  boxes_.at(0).gone = false;
  Run(8s);
  ASSERT_EQ(ViewOf(1).controller, IdOf(0));
  EXPECT_EQ(StopsOrdered(), 0U);

  without_documents_.clear();
  Deploy(1, {Service("web", 2)}, 3);
  EXPECT_TRUE(RunUntil([&] { return RunningInAll() == 2; }, 30s)) << "with them it controls like any other";
}

}  // namespace
}  // namespace hs
