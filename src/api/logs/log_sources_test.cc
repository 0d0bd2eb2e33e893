#include "api/logs/log_sources.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "api/logs/log_part.h"
#include "api/view_fixture_test.h"

namespace hs {
namespace {

using testing::ElementsAre;

ApiResult AskForLogs(const NodeView& view, const std::string& target) {
  const std::size_t mark = target.find('?');
  return Handle({.method = "GET",
                 .path = target.substr(0, mark),
                 .query = mark == std::string::npos ? "" : target.substr(mark + 1),
                 .who = Who{"test", Access::kDeploy}},
                view);
}

ReadLogsCommand LogsMeant(const NodeView& view, const std::string& words) {
  return std::get<ReadLogsCommand>(AskForLogs(view, "/v1/logs/" + words));
}

TEST(LogSources, WordsAreServicesReplicasAndStacks) {
  NodeView view = TestView();
  view.documents.push_back(
      {StackKey("shop", 0), Stamp{1, 0, TestNode(1)}, StackSpec{"shop", {TestService("gone", 1)}}});
  EXPECT_THAT(LogsMeant(view, "web,shop%2Fapi,web").names, ElementsAre("api", "web"));
  EXPECT_THAT(LogsMeant(view, "shop").names, ElementsAre("api", "gone", "web"));
  EXPECT_THAT(LogsMeant(view, "shop%2F").names, ElementsAre("api", "gone", "web"));
  EXPECT_THAT(LogsMeant(view, "gone").names, ElementsAre("gone"));
  EXPECT_THAT(LogsMeant(view, "web-000000b2,web-12345678").unsure, ElementsAre("web-12345678"));
  for (const std::string words : {"web,nobody", "web,", "web%2F", "a%26b-12345678"})
    EXPECT_EQ(std::get<ApiResponse>(AskForLogs(view, "/v1/logs/" + words)).status, 404) << words;
}

TEST(LogSources, AServiceIsAskedForOnAllBoxesAndAReplicaOnItsOwn) {
  NodeView view = TestView();
  view.members[1].meta.Edit().version = "0.2.0";
  view.members[2].state = MemberState::kDead;
  const std::vector<LogBox> boxes = LogsMeant(view, "web").boxes;
  ASSERT_EQ(boxes.size(), 3u);
  EXPECT_EQ(boxes[1].old_version, "0.2.0");
  EXPECT_FALSE(boxes[2].present) << "it is listed, so that the answer names it";
  EXPECT_EQ(LogsMeant(view, "web-000000b2").boxes.size(), 1u);
  view.members[2].state = MemberState::kLeft;
  EXPECT_EQ(LogsMeant(view, "web").boxes.size(), 2u);
}

TEST(LogSources, AnotherBoxUnderstandsTheRequestForItsPart) {
  const ReadLogsCommand asked = LogsMeant(TestView(), "shop?n=all&since_ms=7&follow=1&grep=a%26b+%25%ff");
  const auto part = std::get<ReadLogsCommand>(AskForLogs({}, LogPartTarget(asked)));
  EXPECT_TRUE(part.part && part.follow);
  EXPECT_EQ(part.names, asked.names);
  EXPECT_EQ(part.lines, ReadLogsCommand::kAll);
  EXPECT_EQ(part.since_ms, 7);
  EXPECT_EQ(part.grep, "a&b %\xff");
  EXPECT_EQ(
      std::get<ApiResponse>(AskForLogs(TestView(), "/v1/logs/web?grep=" + std::string(1001, 'x'))).status,
      400);
}

TEST(LogPart, RecordsKeepTheirBytesAndOtherLinesAreRefused) {
  const std::string text = LogRecordText({LogRecord::kLine, 5, "web-1", " a\x1b \xff"});
  EXPECT_EQ(text, "L5 web-1  a\x1b \xff\n");
  const auto record = ParseLogRecord(std::string_view(text).substr(0, text.size() - 1));
  ASSERT_TRUE(record);
  EXPECT_EQ(record->text, " a\x1b \xff");
  for (const char* line : {"", "L", "L5", "L5 web", "L-5 web x", "Q5 web x", "Lx web x"})
    EXPECT_FALSE(ParseLogRecord(line)) << line;
}

}  // namespace
}  // namespace hs
