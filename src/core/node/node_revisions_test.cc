// Deploys that change a service and leave its version as it is.
#include "core/node/node_fixture_test.h"

namespace hs {
namespace {

class NodeRevisions : public NodeFixture {
 protected:
  void SetUp() override {
    GrowTo(3);
    Run(1s);
    while (IdOf(controller_) != node(0).following().controller) ++controller_;
    db_.mounts = {{.source = "data", .target = "/data"}};
  }
  void Redeploy() {
    Deploy(controller_, {db_}, ++revision_);
    Run(10s);
  }
  // The documents reach the other boxes a second after the controller's orders.
  void RedeployWithLateDocuments() {
    without_documents_ = {(controller_ + 1) % 3, (controller_ + 2) % 3};
    Deploy(controller_, {db_}, ++revision_);
    Run(1s);
    without_documents_.clear();
    Run(30s);
  }
  std::size_t Starts() {
    return SaidBy<StartReplica>(0).size() + SaidBy<StartReplica>(1).size() + SaidBy<StartReplica>(2).size();
  }
  void ExpectOneReplicaWhereTheVolumeIs() {
    ASSERT_EQ(RunningInAll(), 1U);
    const Document* place = node(0).FindDocument(VolumeKey("data"));
    ASSERT_NE(place, nullptr) << "after the loss of its box the service would start empty";
    for (int i = 0; i < 3; ++i)
      EXPECT_EQ(RunningOn(i), std::get<VolumeDoc>(place->body).box == IdOf(i) ? 1U : 0U);
  }
  // Each box that asks for the lease gets it.
  void GrantLeases() {
    for (int i = 0; i < 3; ++i) {
      if (node(i).FencedServices().empty()) continue;
      Hand(i, FencesSeen{{{.service = "db", .allows_start = true}}});
    }
    Run(1s);
  }
  // Of the only process.
  Singleton StartedAs() {
    EXPECT_EQ(RunningInAll(), 1U);
    for (const auto& [i, box] : boxes_) {
      if (!box.running.empty()) return box.running.begin()->second.spec->singleton;
    }
    return Singleton::kRunBoth;
  }

  int controller_ = 0;
  std::uint64_t revision_ = 0;
  ServiceSpec db_ = Service("db", 1);
};

TEST_F(NodeRevisions, AServiceBecomesGlobalAlsoWhereTheOrdersArriveBeforeTheDocuments) {
  Redeploy();
  db_.global = true;
  RedeployWithLateDocuments();
  for (int i = 0; i < 3; ++i) EXPECT_EQ(RunningOn(i), 1U) << "n" << i;
  EXPECT_EQ(Starts(), 3U) << "the first replica runs on";
  db_.global = false;
  RedeployWithLateDocuments();
  ExpectOneReplicaWhereTheVolumeIs();
  EXPECT_EQ(Starts(), 3U);
}

TEST_F(NodeRevisions, TheReplicaThatStaysOfAGlobalServiceKeepsItsVolume) {
  db_.global = true;
  Redeploy();
  ASSERT_EQ(RunningInAll(), 3U);
  db_.global = false;
  Redeploy();
  ExpectOneReplicaWhereTheVolumeIs();
  EXPECT_EQ(Starts(), 3U) << "it would have left its latest rows on another box";
}

TEST_F(NodeRevisions, AProcessStartsAgainWhenItGainsOrLosesItsFence) {
  Redeploy();
  db_.singleton = Singleton::kFence;
  Redeploy();
  EXPECT_EQ(RunningInAll(), 0U) << "no box has the lease";
  GrantLeases();
  EXPECT_EQ(StartedAs(), Singleton::kFence);
  db_.singleton = Singleton::kNone;
  Redeploy();
  EXPECT_EQ(StartedAs(), Singleton::kNone);
  db_.priority = kPriorityMax;
  Redeploy();
  EXPECT_EQ(Starts(), 3U) << "other changes restart nothing";
}

TEST_F(NodeRevisions, AReplicaThatWaitsForItsLeaseStartsOnceWhenTheFenceIsRemoved) {
  db_.singleton = Singleton::kFence;
  Redeploy();
  ASSERT_EQ(RunningInAll(), 0U);
  db_.singleton = Singleton::kNone;
  Redeploy();
  EXPECT_EQ(StartedAs(), Singleton::kNone);
  EXPECT_EQ(Starts(), 1U);
}

}  // namespace
}  // namespace hs
