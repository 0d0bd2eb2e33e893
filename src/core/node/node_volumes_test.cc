// When a service with a new volume may start on a box.
#include "core/node/node_fixture_test.h"

namespace hs {
namespace {

class NodeVolumes : public NodeFixture {
 protected:
  static ServiceSpec Database() {
    ServiceSpec db = Service("db", 1);
    db.mounts = {{.source = "data", .target = "/data"}};
    return db;
  }
  // The box that has asked its runtime to start something; -1: none.
  int Starter() {
    for (const auto& [i, box] : boxes_) {
      if (!box.running.empty()) return i;
    }
    return -1;
  }
  NodeId PlaceKnownTo(int i) {
    const Document* document = node(i).FindDocument(VolumeKey("data"));
    return document == nullptr ? NodeId{} : std::get<VolumeDoc>(document->body).box;
  }
};

TEST_F(NodeVolumes, EveryBoxKnowsWhereAVolumeIsBeforeItsServiceStarts) {
  GrowTo(3);
  Run(1s);  // boxes that have just joined compare their documents and clocks first
  Deploy(1, {Database()});
  const Time asked = now_;
  ASSERT_TRUE(RunUntil([&] { return Starter() >= 0; }, 10s));
  for (int i = 0; i < 3; ++i) EXPECT_EQ(PlaceKnownTo(i), IdOf(Starter())) << "n" << i;
  EXPECT_LT(now_ - asked, 100ms) << "a round trip, and two syncs of a disk";
}

TEST_F(NodeVolumes, TheOnlyBoxAsksNobody) {
  Start(0);
  Run(1s);
  Deploy(0, {Database()});
  EXPECT_TRUE(RunUntil([&] { return Starter() == 0; }, 100ms));
}

TEST_F(NodeVolumes, ABoxWhoseFriendIsGoneStartsItAllTheSame) {
  GrowTo(2);
  boxes_.at(1).gone = true;
  Deploy(0, {Database()});
  EXPECT_TRUE(RunUntil([&] { return Starter() == 0; }, 10s));
}

TEST_F(NodeVolumes, ABoxThatIsBackAloneAsksTheOthersFirstAndNotForEver) {
  GrowTo(2);
  boxes_.at(1).gone = true;
  Start(0, -1, [](BootState& boot) { boot.peers = {{IdOf(1), AddressOf(1)}}; });
  Deploy(0, {Database()});
  EXPECT_FALSE(RunUntil([&] { return Starter() == 0; }, 20s)) << "the other one may have the volume";
  EXPECT_NE(ViewOf(0).steady.pending, std::vector<Condition>{});
  EXPECT_TRUE(RunUntil([&] { return Starter() == 0; }, 20s));
}

TEST_F(NodeVolumes, ANewVolumeIsMadeWhereItsServiceHasItsDevice) {
  GrowTo(3);
  for (int i = 0; i < 3; ++i) Hand(i, BoxSeen{});
  ServiceSpec db = Database();
  db.container.emplace().devices = {{"/dev/radio", "/dev/radio", ""}};
  Deploy(0, {db});
  Run(5s);
  const auto waits_on = [&](int i) {
    const auto view = ViewOf(0);
    return !std::get<NodeReport>(*view.reports.at(IdOf(i))).replicas.empty();
  };
  int first = 0;
  while (first < 2 && !waits_on(first)) ++first;
  ASSERT_TRUE(waits_on(first));
  EXPECT_EQ(Starter(), -1);
  EXPECT_FALSE(PlaceKnownTo(0)) << "no box has the device yet";
  const int home = (first + 1) % 3;
  Hand(home, BoxSeen{{{"devices", "radio"}}});
  ASSERT_TRUE(RunUntil([&] { return Starter() >= 0; }, 30s));
  EXPECT_EQ(Starter(), home);
  EXPECT_EQ(PlaceKnownTo(0), IdOf(home));
}

}  // namespace
}  // namespace hs
