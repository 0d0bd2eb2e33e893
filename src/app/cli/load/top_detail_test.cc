#include "app/cli/load/top_detail.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TopDetail Opened() {
  TopDetail detail{.row = {true, "web"}};
  detail.why = {
      {"cause", "1 of 2 replicas of web are healthy: web-b2 on n2 ended and waits to be started again"},
      {"advice", json::array{"homeostat logs web-b2  shows what it wrote"}},
      {"events", json::array{{{"at_ms", 1'000'000}, {"subject", "web-b2"}, {"cause", "exit code 3"}}}}};
  detail.replicas = {
      {{"replica", "web-b2"}, {"node", "n2"}, {"state", "backoff"}, {"restarts", 4}, {"error", "exit"}}};
  for (int i = 0; i < 50; ++i)
    detail.lines.push_back(
        {{"at_ms", 1000 * i}, {"replica", "web-b2"}, {"line", "line " + std::to_string(i)}});
  return detail;
}

TEST(TopDetail, SaysWhyWhatToDoAndWhichReplicas) {
  const auto lines = DetailScreen(Opened(), {.columns = 60, .rows = 24});
  EXPECT_THAT(lines, ::testing::Contains("1 of 2 replicas of web are healthy: web-b2 on n2 ended and"));
  EXPECT_THAT(lines, ::testing::Contains("  waits to be started again"));
  EXPECT_THAT(lines, ::testing::Contains("- homeostat logs web-b2  shows what it wrote"));
  EXPECT_THAT(lines, ::testing::Contains(HasSubstr("web-b2   n2    backoff")));
  EXPECT_EQ(lines.back(), "00:16:40 web-b2: exit code 3");
}

TEST(TopDetail, OutputShowsTheNewestLinesThatFit) {
  TopDetail detail = Opened();
  detail.output = true;
  const auto lines = DetailScreen(detail, {.columns = 80, .rows = 10});
  EXPECT_EQ(lines.size(), 10U);
  EXPECT_EQ(lines.back(), "00:00:49 web-b2 line 49");
}

TEST(TopDetail, FitsEveryWindow) {
  TopDetail detail = Opened();
  for (const bool output : {false, true}) {
    detail.output = output;
    for (std::size_t columns = 1; columns < 100; ++columns) {
      for (const std::size_t rows : {1U, 2U, 5U, 24U}) {
        const auto lines = DetailScreen(detail, {.columns = columns, .rows = rows});
        ASSERT_LE(lines.size(), rows);
        for (const auto& line : lines) ASSERT_LE(line.size(), columns);
      }
    }
  }
}

TEST(Wrapped, BreaksAtBlanksAndNeverWithinACharacter) {
  EXPECT_THAT(Wrapped("one two three", 7, 2), ElementsAre("one two", "  three"));
  EXPECT_THAT(Wrapped("abcdefgh", 5, 0), ElementsAre("abcde", "fgh"));
  EXPECT_THAT(Wrapped("aäö", 2, 0), ElementsAre("a", "ä", "ö"));
}

}  // namespace
}  // namespace hs
