#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/call_test.h"
#include "api/exec/exec_frames.h"

namespace hs {
namespace {

using ::testing::ElementsAre;
using ::testing::Pair;

constexpr const char* kList = R"({"command": ["ls", "-l"], "tty": true, "rows": 50})";

TEST(Exec, GoesToAReplicaThatRuns) {
  const auto result = Ask(TestView(), "POST", "/v1/exec/api", kList);
  const auto* order = std::get_if<ExecCommand>(&result);
  ASSERT_NE(order, nullptr) << std::get<ApiResponse>(result).body;
  EXPECT_EQ(order->node, TestNode(1)) << "the other one is about to be restarted";
  EXPECT_EQ(order->name, "api-000000a1");
  EXPECT_THAT(order->command, ElementsAre("ls", "-l"));
  EXPECT_TRUE(order->tty);
  EXPECT_EQ(order->rows, 50);
  // What a node passes on is understood as it was meant.
  const auto again =
      Ask(TestView(), "POST", "/v1/exec/" + order->name, ExecText(*order), Who{"n2", Access::kRead, true});
  ASSERT_TRUE(std::holds_alternative<ExecCommand>(again));
  EXPECT_EQ(ExecText(std::get<ExecCommand>(again)), ExecText(*order));
}

TEST(Exec, IsRefusedWithTheReason) {
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/exec/api", kList, Who{"reader"})), 403);
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/exec/nobody", kList)), 404);
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/exec/api-000000a2", kList)), 409) << "it does not run now";
  for (const char* body :
       {"", "[]", R"({"command": []})", R"({"command": [7]})", R"({"command": ["a"], "rows": 0})"})
    EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/exec/api", body)), 400) << body;
}

TEST(Exec, VariablesAndDirectoryNeverReachABoxThatWouldIgnoreThem) {
  constexpr const char* kMore = R"({"command": ["ls"], "env": ["A=1"], "workdir": "/tmp"})";
  NodeView view = TestView();
  const auto order = std::get<ExecCommand>(Ask(view, "POST", "/v1/exec/api", kMore));
  EXPECT_EQ(ExecTarget(order), "/v1/exec/api-000000a1?strict=1");
  const auto again = std::get<ExecCommand>(Ask(view, "POST", ExecTarget(order), ExecText(order)));
  EXPECT_THAT(again.environment, ElementsAre("A=1"));
  EXPECT_EQ(again.directory, "/tmp");
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/exec/api?strict=1", R"({"command": ["ls"], "later": 1})")), 400);
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/exec/api", R"({"command": ["ls"], "env": ["A"]})")), 400);

  view.members[0].meta.Edit().version = "0.2.0";
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/exec/api", kMore)), 409);
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/files/api", R"({"from": "/a"})")), 409);
  EXPECT_EQ(StatusOf(Ask(view, "POST", "/v1/forward/api", R"({"port": 80})")), 409);
  EXPECT_EQ(ExecTarget(std::get<ExecCommand>(Ask(view, "POST", "/v1/exec/api", kList))),
            "/v1/exec/api-000000a1");
}

TEST(Exec, OneOffsCopiesAndForwardingNeedTheSameRightAndAValidOrder) {
  const Who deployer{"ci", Access::kDeploy};
  for (const char* path : {"/v1/run/api", "/v1/files/api", "/v1/forward/api"}) {
    EXPECT_EQ(StatusOf(Ask(TestView(), "POST", path, "{}", deployer)), 403) << path;
    EXPECT_EQ(StatusOf(Ask(TestView(), "POST", path, R"({"later": 1})")), 400) << path;
  }
  for (const char* body : {"{}", R"({"from": "a", "to": "b"})", R"({"from": ""})", R"({"from": "a\u0000b"})",
                           R"({"to": "a", "source": "../b"})", R"({"to": "a", "archive": 1})"})
    EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/files/api", body)), 400) << body;
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/forward/api", R"({"port": 65536})")), 400);
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/run/nobody", kList)), 404);
}

TEST(OneOff, RunsWhereItsDataIsAndElseOnABoxThatCan) {
  NodeView view = TestView();
  const auto box = [&] {
    const auto result = Ask(view, "POST", "/v1/run/api", kList);
    return std::holds_alternative<ExecCommand>(result) ? std::get<ExecCommand>(result).node : NodeId{};
  };
  view.self = TestNode(2);
  EXPECT_EQ(box(), TestNode(2)) << "the box that is asked has a replica, although that one crashes";
  view.members[1].meta.Edit().version = "0.2.0";
  EXPECT_EQ(box(), TestNode(1));
  view.reports.clear();
  view.services[0].spec.constraints = {{"node.labels.rack", "r3", true}};
  EXPECT_EQ(box(), TestNode(3)) << "without replicas its constraints count";
  view.services[0].spec.constraints.clear();
  view.services[0].group = {"/data", TestNode(2), "data"};
  EXPECT_EQ(box(), NodeId{}) << "the box of its volume is too old";
  view.members[1].meta.Edit().version = "0.3.0";
  EXPECT_EQ(box(), TestNode(2));
  view.members[1].state = MemberState::kDead;
  EXPECT_EQ(box(), NodeId{}) << "it never starts with an empty volume elsewhere";
}

TEST(ExecFrames, ComeTogetherOutOfPiecesOfAnySize) {
  const std::string sent = ExecFrame('o', "some words") + ExecFrame('e', "") + ExecFrame('x', "7");
  for (const std::size_t size : {std::size_t{1}, std::size_t{4}, sent.size()}) {
    ExecFrameReader reader;
    std::vector<std::pair<char, std::string>> got;
    for (std::size_t at = 0; at < sent.size(); at += size)
      EXPECT_TRUE(
          reader.Take(sent.substr(at, size), [&](char kind, auto text) { got.emplace_back(kind, text); }));
    EXPECT_THAT(got, ElementsAre(Pair('o', "some words"), Pair('e', ""), Pair('x', "7")));
  }
  ExecFrameReader reader;
  EXPECT_FALSE(reader.Take("GET / HTTP/1.1\r\n", [](char, auto) {}));
}

}  // namespace
}  // namespace hs
