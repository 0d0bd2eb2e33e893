#include "app/cli/stacks/rollout_words.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "app/cli/stacks/stack_verbs.h"

namespace hs {
namespace {

TEST(RolloutLines, ALogGetsEachStateAndEachTroubleOnce) {
  RolloutLines lines;
  EXPECT_EQ(lines.InLog({"web  starting", "db  1/1 healthy"}), "web  starting\ndb  1/1 healthy\n");
  EXPECT_EQ(lines.InLog({"web  starting (exited with code 1)", "db  1/1 healthy"}),
            "web  starting (exited with code 1)\n");
  EXPECT_EQ(lines.InLog({"web  starting (running, waiting for its health check: exited with code 1)"}), "");
  EXPECT_EQ(lines.InLog({"web  starting"}), "");
  EXPECT_EQ(lines.InLog({"web  starting (exited with code 1)"}), "");
  EXPECT_EQ(lines.InLog({"web  starting (exited with code 2)"}), "web  starting (exited with code 2)\n");
  EXPECT_NE(lines.InLog({"db  starting (exited with code 1 after 23 ms)"}), "");
  EXPECT_EQ(lines.InLog({"db  starting (exited with code 1 after 47 ms)"}), "");
  EXPECT_EQ(lines.InLog({"db  starting (exited with code 1 after 1.5 s)"}), "");
  EXPECT_NE(lines.InLog({"db  starting (exited with code 2 after 1.5 s)"}), "");
}

TEST(RolloutLines, ATerminalGetsLinesThatNeitherWrapNorScrollAway) {
  RolloutLines lines;
  EXPECT_EQ(lines.OnTerminal({"web  starting (a long\ntrouble)", "db"}, 25, 24),
            "web  starting (a long tr\ndb\n");
  EXPECT_EQ(lines.OnTerminal({"web  starting (a long\ntrouble, and more)", "db"}, 25, 24), "");
  EXPECT_EQ(lines.OnTerminal({"a", "b", "c", "d"}, 25, 4), "\033[2A\033[Ja\nb\nand 2 more services\n");
}

TEST(LastRun, IsTheLastOneThatHasEnded) {
  const std::vector<LogLine> log{{10, "", "start at 10"},
                                 {11, "", "no database"},
                                 {20, "", "start at 20"},
                                 {21, "", "no database"},
                                 {30, "", "start at 30"}};
  EXPECT_THAT(LastRunOf(log, {12, 21}), testing::ElementsAre("start at 20", "no database"));
  EXPECT_THAT(LastRunOf(log, {}), testing::SizeIs(5)) << "one run that goes on";
  EXPECT_THAT(LastRunOf(log, {500, 600}), testing::SizeIs(4)) << "each line once";
}

TEST(LastRun, IsShortAndHasNoControlCharacters) {
  std::vector<LogLine> log(40, {1, "", std::string(1 << 20, 'x')});
  log.push_back({2, "", "\033[31mred\033[0m\033]0;title\a\xc2\x9b."});
  const auto lines = LastRunOf(log, {});
  ASSERT_EQ(lines.size(), 15u);
  EXPECT_EQ(lines.front().size(), 300u);
  EXPECT_EQ(lines.back(), "red ]0;title  .");
}

TEST(Age, HasOneUnit) {
  EXPECT_EQ(AgeText(-5000), "0s") << "of a box whose clock is ahead";
  EXPECT_EQ(AgeText(119'000), "119s");
  EXPECT_EQ(AgeText(3'600'000), "60m");
  EXPECT_EQ(AgeText(86'400'000), "24h");
  EXPECT_EQ(AgeText(864'000'000), "10d");
}

}  // namespace
}  // namespace hs
