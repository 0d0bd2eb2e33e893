// A node that joins has no documents, and must not take that for the wish to run nothing.
#include "core/node/node_fixture_test.h"

namespace hs {
namespace {

class NodeNewcomerTest : public NodeFixture {
 protected:
  // Box 4 controls. Boxes 0 and 1 run a service, and may not control. Boxes 2 and 3 join.
  void JoinTwo() {
    const auto barred = [](BootState& boot) { boot.meta.labels["homeostat.controller"] = "never"; };
    Start(4);
    for (const int i : {0, 1}) Start(i, 4, barred);
    Run(5s);
    Write(4, DrainKey(IdOf(4)), DrainOrder{IdOf(4)});
    Deploy(4, {Service("web", 2)});
    ASSERT_TRUE(RunUntil([&] { return RunningOn(0) + RunningOn(1) == 2 && AllSteady(); }, 30s));
    for (const int i : {2, 3}) Start(i, 0);
  }
};

TEST_F(NodeNewcomerTest, TwoThatAgreeOnNoDocumentsStopNothing) {
  without_documents_ = {2, 3};
  JoinTwo();
  Run(5s);
  boxes_.at(4).gone = true;
  Run(60s);
  const NodeId controller = ViewOf(0).controller;
  ASSERT_TRUE(controller == IdOf(2) || controller == IdOf(3)) << "the others are gone or barred";
  for (const int i : {2, 3}) EXPECT_TRUE(EventsOf(i, "plan.stop").empty());
  EXPECT_EQ(RunningOn(0) + RunningOn(1), 2U);

  without_documents_.clear();
  Deploy(0, {Service("web", 1)}, 2);
  EXPECT_TRUE(RunUntil([&] { return RunningInAll() == 1; }, 30s))
      << "with the documents it controls like any other";
}

TEST_F(NodeNewcomerTest, ItAsksForTheDocumentsAtOnce) {
  JoinTwo();
  Run(100ms);
  for (const int i : {2, 3}) EXPECT_EQ(node(i).IntentDigest(), node(0).IntentDigest());
}

}  // namespace
}  // namespace hs
