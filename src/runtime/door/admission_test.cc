// The rules of a backend of replicas, on a real HAProxy.
#include "runtime/door/admission.h"

#include <fmt/format.h>

#include "core/control/request_kinds.h"
#include "runtime/door/answers.h"
#include "runtime/door/door_fixture_test.h"
#include "runtime/door/server_counts.h"
#include "runtime/door/stats.h"
#include "runtime/os/files.h"
#include "runtime/os/unix_socket.h"

namespace hs {
namespace {

TEST_F(DoorWorld, RequestsThatWaitedBeforeTheRoomBecameShortTakeNoneOfIt) {
  Box& box = MakeBox(1);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  OnLoop([&] { box.door.reset(); });  // no agent: the numbers stay as they are set here
  std::vector<std::future<Answer>> asked;
  // Whether `more` requests bring the backend to so many, before the first of them reach the queue's deadline.
  const auto reaches = [&](int more, const char* path, std::uint32_t inside) {
    for (int i = 0; i < more; ++i)
      asked.push_back(std::async(std::launch::async, [&box, path] { return Ask(box.config.door, path); }));
    for (const auto end = std::chrono::steady_clock::now() + 1s; std::chrono::steady_clock::now() < end;) {
      const auto counts = ParseCounts(AskWorker(box, "show stat in_web 2 -1"));
      if (counts && !counts->empty() && counts->front().inside == inside) return true;
    }
    return false;
  };
  const std::string room = "set map " + RoomsPath(box.config) + " web ";
  bool seen = false;
  for (int attempt = 0; attempt < 10 && !seen; ++attempt) {  // a machine that stands still spoils one
    seen = Tell(box, "set maxconn server in_web/r1 1") && Tell(box, room + "1000") &&
           reaches(1, "/slow", 1) && reaches(5, "/", 6) && Tell(box, room + "2") && reaches(2, "/", 8) &&
           Ask(box.config.door, "/").status == 503;
    ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 100"));
    asked.clear();
  }
  EXPECT_TRUE(seen) << "two more are let in, and the third is refused";
}

TEST_F(DoorWorld, ARequestThatWaitedUntilTheDeadlineInAnOverloadIsNotTriedAgain) {
  Box& box = MakeBox(1);
  Box& other = MakeBox(2);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  Apply(other, Web({Inbound(box)}, {}));
  ASSERT_TRUE(Eventually([&] { return Ask(other.config.door, "/").status == 200; })) << StatusOf(other);
  OnLoop([&] { box.door.reset(); });  // no agent: the numbers stay as they are set here
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 1"));
  ASSERT_TRUE(Tell(box, "set map " + RoomsPath(box.config) + " web 2"));
  const auto arrived = [&] {
    const auto backends = ParseStats(AskWorker(box, "show stat in_web 2 -1"));
    return backends && !backends->empty() ? backends->front() : BackendStats{};
  };
  ASSERT_TRUE(Eventually([&] { return arrived().in_flight == 0; }));
  auto inside = std::async(std::launch::async, [&] { return Ask(box.config.door, "/hang", "any", "POST"); });
  EXPECT_TRUE(Eventually([&] { return arrived().in_flight == 1; }));
  const std::uint64_t before = arrived().arrived;
  const Answer answer = Ask(other.config.door, "/");
  EXPECT_EQ(answer.status, 503);
  EXPECT_FALSE(answer.text.contains("x-homeostat")) << answer.text;
  EXPECT_EQ(arrived().arrived - before, 1U);
  KillReplica("r1");
}

TEST_F(DoorWorld, QuickAnswersOfAPlainServiceAreCountedInTheTableOnlyWhenTheyAreLarge) {
  Box& box = MakeBox(1);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 100"));  // its master answers from here on
  OnLoop([&] { box.door.reset(); });
  ASSERT_TRUE(Tell(box, "add map " + KindsPath(box.config) + " in_web 1"));
  const auto counted_of = [&](const char* path) {
    const auto all = [&] {
      auto table = ParseAnswers(AskWorker(box, "show table answers"));
      std::uint64_t sum = 0;
      for (const auto& [kind, count] : table.value()["in_web/r1"]) sum += count.all;
      return sum;
    };
    const std::uint64_t before = all();
    EXPECT_NE(Ask(box.config.door, path).status, 0);
    return all() - before;
  };
  EXPECT_TRUE(Eventually([&] { return counted_of("/") == 0; }));
  EXPECT_EQ(counted_of("/auth"), 1U) << "50 KB";
}

TEST_F(DoorWorld, PathsOfOneShapeAreOneKind) {
  Box& box = MakeBox(1);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 100"));  // its master answers from here on
  const auto kinds = [&] { return ParseOpenKinds(AskWorker(box, "show table open")).value()["in_web"]; };
  const auto is_new = [&](const char* path, const char* method = "GET") {
    const auto before = kinds();
    EXPECT_NE(Ask(box.config.door, path, "any", method).status, 0);
    return std::ranges::any_of(kinds(), [&](const auto& kind) { return !before.contains(kind.first); });
  };
  EXPECT_TRUE(is_new("/api/orders/17"));
  EXPECT_FALSE(is_new("/api/orders/3fa9c1de/items"));
  EXPECT_TRUE(is_new("/api/orders/17", "POST"));
  EXPECT_TRUE(is_new("/api/poll"));
  EXPECT_TRUE(is_new("/api/poll?page=1"));
  EXPECT_FALSE(is_new("/api/poll?page=2&all"));
  EXPECT_TRUE(is_new("/static/css/site.css"));
  EXPECT_FALSE(is_new("/static/a/b/c/print.css"));
  EXPECT_TRUE(is_new("/static/css/site.php"));
}

TEST_F(DoorWorld, FurtherPagesAndFurtherAssetsAreTwoKinds) {
  Box& box = MakeBox(1);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  OnLoop([&] { box.door.reset(); });  // An agent would take so many quick answers for a plain service.
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 100"));
  const auto kinds = [&] { return ParseOpenKinds(AskWorker(box, "show table open")).value()["in_web"]; };
  for (std::size_t i = 0; i < kOpenKindsMax; ++i)
    ASSERT_TRUE(Tell(box, fmt::format("set table open key in_other/{} data.gpt0 0", i)));
  EXPECT_NE(Ask(box.config.door, "/static/site.css").status, 0);
  EXPECT_TRUE(kinds().contains(std::string(kFurtherAssets)));
  EXPECT_FALSE(kinds().contains(std::string(kFurtherKinds)));
  EXPECT_NE(Ask(box.config.door, "/articles/new").status, 0);
  EXPECT_TRUE(kinds().contains(std::string(kFurtherKinds)));
}

TEST_F(DoorWorld, AnAddressThatFloodsAtOneDoorGetsNoRoomOfOthersThroughAnother) {
  Box& box = MakeBox(1);
  const DoorServer one = StartReplica("r1", 1, 20001);
  Apply(box, Web({one}, {one}));
  ASSERT_TRUE(Eventually([&] { return Ask(box.config.door, "/").status == 200; })) << StatusOf(box);
  OnLoop([&] { box.door.reset(); });  // no agent: the numbers stay as they are set here
  ASSERT_TRUE(Tell(box, "set maxconn server in_web/r1 1"));
  ASSERT_TRUE(Tell(box, "set map " + RoomsPath(box.config) + " web 2"));
  std::vector<Fd> doors;
  const auto send_as_door = [&](const char* client, const char* rank) {
    const std::string request = fmt::format(
        "POST /hang HTTP/1.1\r\nHost: any\r\nContent-Length: 0\r\nX-Real-IP: {}\r\nX-Homeostat-Service: "
        "web,{}\r\n\r\n",
        client, rank);
    doors.push_back(ConnectUnix(OwnSocketPath(box.config), 0));
    ASSERT_TRUE(WriteAll(doors.back().get(), request));
  };
  const auto counted = [&] { return ParseStats(AskWorker(box, "show stat in_web 2 -1")).value().at(0); };
  const std::uint64_t before = counted().arrived;
  for (const char* rank : {"2", "2", "2", "", "", ""}) {
    send_as_door("192.0.2.1", rank);
    ASSERT_TRUE(Eventually([&] { return counted().arrived == before + doors.size(); }));
  }
  EXPECT_EQ(counted().queued, 2U);
  send_as_door("192.0.2.1", "2");
  send_as_door("192.0.2.2", "");
  EXPECT_TRUE(Eventually([&] { return counted().queued == 3; })) << "another client";
  KillReplica("r1");
}

}  // namespace
}  // namespace hs
