// The numbers of one service take turns.
#include "core/model/numbered.h"
#include "core/placement/test_world.h"

namespace hs {
namespace {

class NumberTurns : public ::testing::Test {
 protected:
  std::vector<SpecHash> Deploy(const char* version) {
    ServiceSpec spec = w_.Spec("db", version);
    spec.container.emplace();
    spec.numbering = Numbering::kFromOne;
    std::vector<SpecHash> versions;
    for (const ServiceSpec& number : NumbersOf(spec, 3)) {
      w_.Want(number, 1);
      versions.push_back(HashOf(number));
    }
    return versions;
  }
  // The fewest that served meanwhile.
  int Run() {
    int fewest = 3;
    for (int round = 0; round < 60; ++round) {
      w_.Round();
      int serving = 0;
      for (const auto& [node, report] : w_.reports)
        for (const ReplicaStatus& status : report.replicas) serving += IsServing(status);
      fewest = std::min(fewest, serving);
    }
    return fewest;
  }

  World w_{1};
};

TEST_F(NumberTurns, ANumberThatIsDownIsReplacedFirst) {
  w_.broken.insert(Deploy("1")[2]);
  Run();
  const auto next = Deploy("2");
  EXPECT_EQ(Run(), 2);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(w_.Healthy("db-" + std::to_string(i + 1), next[i]), 1);
}

TEST_F(NumberTurns, ABadVersionTakesOneNumberHoweverLongItLasts) {
  Deploy("1");
  Run();
  for (const SpecHash version : Deploy("2")) w_.broken.insert(version);
  Run();
  w_.now += 1h;
  EXPECT_EQ(Run(), 2);
}

TEST_F(NumberTurns, OtherServicesOfTheImageDoNotDisturbTheirSpread) {
  for (const char* name : {"a", "b"}) {
    ServiceSpec spec = w_.Spec(name, "1");
    spec.container.emplace();
    spec.networks = {{"net", {}}};
    spec.update.order = UpdateOrder::kStopFirst;
    spec.movable = false;
    w_.Want(spec, 1);
  }
  Run();
  w_.AddBox(2);
  w_.AddBox(3);
  Deploy("1");
  Run();
  for (const int box : {2, 3}) EXPECT_EQ(w_.reports[Box(box)].replicas.size(), 1U);
}

TEST_F(NumberTurns, TheyLeaveADrainedBoxOneAtATime) {
  Deploy("1");
  Run();
  w_.AddBox(2);
  w_.drained.insert(Box(1));
  EXPECT_EQ(Run(), 2);
  EXPECT_EQ(w_.reports[Box(2)].replicas.size(), 3U);
}

}  // namespace
}  // namespace hs
