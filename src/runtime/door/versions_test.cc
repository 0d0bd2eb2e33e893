#include "runtime/door/versions.h"

#include "core/control/request_kinds.h"
#include "runtime/door/answers.h"
#include "runtime/door/door_fixture_test.h"
#include "runtime/door/server_counts.h"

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

TEST_F(DoorWorld, NoRequestForAFileGoesToAnOutgoingVersionOnceItIsWithdrawn) {
  Box& box = MakeBox(1);
  std::vector<DoorServer> both{StartReplica("0000000000000001", 1, 20001), StartReplica("r2", 1, 20002)};
  const auto apply = [&] {
    DoorTable table = Web(both, both);
    table.services[0].versions = {{SpecHash{1}, "", both[0].name}, {SpecHash{2}, "", both[1].name}};
    Apply(box, table);
    std::promise<void> applied;
    OnLoop([&] { box.door->AwaitStatus([&] { applied.set_value(); }); });
    applied.get_future().wait();
  };
  const auto asked_of_old = [&] {
    const auto counts = ParseCounts(AskWorker(box, "show stat in_web 6 -1")).value();
    const auto old = std::ranges::find(counts, both[0].name, &ServerCount::server);
    return old == counts.end() ? 0 : old->answered;
  };
  apply();
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  both[0].state = ServerState::kDrain;
  apply();
  const std::uint64_t before = asked_of_old();
  ASSERT_EQ(Ask(box.config.door, "/missing.png").status, 404);
  ASSERT_EQ(asked_of_old(), before + 1);
  // On a busy machine HAProxy may not answer in time.
  EXPECT_TRUE(Eventually([&] {
    std::promise<void> withdrawn;
    OnLoop([&] { box.door->Withdraw(ReplicaId{1}, [&] { withdrawn.set_value(); }); });
    withdrawn.get_future().wait();
    const std::uint64_t asked = asked_of_old();
    return Ask(box.config.door, "/missing.png").status == 404 && asked_of_old() == asked;
  }));
}

}  // namespace
}  // namespace hs
