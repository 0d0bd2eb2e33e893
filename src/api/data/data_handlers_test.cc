#include <gtest/gtest.h>

#include "api/call_test.h"

namespace hs {
namespace {

TEST(Data, EachQuestionGoesToTheDataProgram) {
  const auto asked = [](const char* method, const char* target) {
    const auto result = Ask(TestView(), method, target);
    const auto* command = std::get_if<AskDataCommand>(&result);
    return command == nullptr ? AskDataCommand{DataWork::kJobs, "(none)"} : *command;
  };
  EXPECT_EQ(asked("GET", "/v1/jobs").name, "");
  EXPECT_EQ(asked("GET", "/v1/jobs/k7m2").work, DataWork::kJob);
  EXPECT_EQ(asked("POST", "/v1/jobs/k7m2/stop").work, DataWork::kStopJob);
  EXPECT_EQ(asked("POST", "/v1/jobs/k7m2/stop").after, "");
  EXPECT_EQ(asked("POST", "/v1/jobs/k7m2/retry").work, DataWork::kRetryJob);
  EXPECT_EQ(asked("GET", "/v1/objects/logs%2Fa.txt").name, "logs/a.txt") << "a slash belongs to the name";
  const AskDataCommand list = asked("GET", "/v1/objects?prefix=logs/&after=logs/b&n=5000");
  EXPECT_EQ(list.name + " " + list.after, "logs/ logs/b");
  EXPECT_EQ(list.rows, 1000U);
  EXPECT_EQ(StatusOf(Ask(TestView(), "GET", "/v1/objects?n=none")), 400);
}

TEST(Data, RolesHold) {
  const Who reader{"reader"};
  const Who deployer{"deployer", Access::kDeploy};
  EXPECT_TRUE(std::holds_alternative<AskDataCommand>(Ask(TestView(), "GET", "/v1/jobs", "", reader)));
  EXPECT_EQ(StatusOf(Ask(TestView(), "GET", "/v1/jobs/k7m2/output", "", reader)), 403);
  EXPECT_EQ(StatusOf(Ask(TestView(), "POST", "/v1/jobs/k7m2/stop", "", reader)), 403);
  EXPECT_TRUE(
      std::holds_alternative<AskDataCommand>(Ask(TestView(), "POST", "/v1/jobs/k7m2/stop", "", deployer)));
}

}  // namespace
}  // namespace hs
