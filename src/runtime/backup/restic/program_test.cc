#include "runtime/backup/restic/program.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ResticAnswers, OnlyTheAnswerOfTheStoreMeansThatThereIsNoRepository) {
  using enum ResticOutcome;
  const std::string config = "Fatal: unable to open config file: Stat: ";
  const std::tuple<int, std::string, ResticOutcome> rows[] = {
      {1, config + "stat /a/config: no such file or directory\nIs there a repository", kNoRepository},
      {1, config + "The specified key does not exist.", kNoRepository},
      {10, "", kNoRepository},
      {1, config + "The specified bucket does not exist", kFailed},
      {1, config + "Access Denied.\nIs there a repository", kFailed},
      {1, config + "dial tcp: connect: connection refused", kFailed},
      {1, "Fatal: wrong password or no key found", kFailed},
      {1, "unable to create lock in backend: repository is already locked by PID 1", kLocked},
      {0, "could not load snapshots: timeout", kIncomplete},
      {3, "", kIncomplete},
      {0, "unable to remove snapshot/de438acb from the repository", kFailed},
  };
  for (const auto& [code, said, outcome] : rows)
    EXPECT_EQ(JudgeResticEnd({.exit_code = code, .error = said}).outcome, outcome) << said;
}

TEST(ResticAnswers, ADraftWithExitCodeThreeHasGaps) {
  const std::string summary = R"({"total_bytes_processed":7,"snapshot_id":"0123abcd"})";
  EXPECT_EQ(DraftIn(JudgeResticEnd({.out = summary})).value().gaps, "");
  EXPECT_NE(DraftIn(JudgeResticEnd({.exit_code = 3, .out = summary})).value().gaps, "");
  EXPECT_FALSE(DraftIn(JudgeResticEnd({.exit_code = 1, .out = summary})));
  EXPECT_FALSE(DraftIn(JudgeResticEnd({})));
}

TEST(ResticAnswers, AMalformedListIsNotEmpty) {
  EXPECT_TRUE(SnapshotsIn("[]\n"));
  for (const char* out : {"", "[{", R"([{"id":"--keep-last"}])"}) EXPECT_FALSE(SnapshotsIn(out)) << out;
}

}  // namespace
}  // namespace hs
