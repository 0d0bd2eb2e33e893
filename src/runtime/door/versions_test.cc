#include "runtime/door/versions.h"

#include "core/control/request_kinds.h"
#include "runtime/door/answers.h"
#include "runtime/door/door_fixture_test.h"

namespace hs {
namespace {

TEST_F(DoorWorld, AFileThatNoVersionHasCountsOnceHoweverOftenItIsAskedFor) {
  Box& box = MakeBox(1);
  const std::vector<DoorServer> both{StartReplica("r1", 1, 20001), StartReplica("r2", 1, 20002)};
  DoorTable table = Web(both, both);
  table.services[0].versions = {{SpecHash{1}, "", "r1"}, {SpecHash{2}, "", "r2"}};
  Apply(box, table);
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 100"));  // its master answers from here on
  const auto repeated = [&] {
    const auto answers = ParseAnswers(AskWorker(box, "show table answers"));
    KindsTick kinds;
    double sum = 0;
    for (const auto& [replica, rows] : answers.value()) sum += AnswersSince({}, rows, 1, {}, kinds).repeated;
    return sum;
  };
  for (int i = 0; i < 5; ++i) ASSERT_EQ(Ask(box.config.door, "/missing.png").status, 404);
  EXPECT_EQ(repeated(), 5 * 3 - 1) << "each request is tried three times";
  ASSERT_EQ(Ask(box.config.door, "/missing.css").status, 404);
  EXPECT_EQ(repeated(), 6 * 3 - 2) << "another file counts too";
}

}  // namespace
}  // namespace hs
