#include "core/jobs/job.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

using testing::ElementsAre;

TEST(Job, ResultsAreNamedLikeTheirInputs) {
  const struct {
    const char* glob;
    const char* input;
    const char* result;
  } cases[] = {
      {"logs/*", "logs/a.txt", "out/a.txt"},
      {"logs/*", "logs/may/a.txt", "out/may/a.txt"},  // folders stay apart
      {"logs/2026-*/x", "logs/2026-01/x", "out/2026-01/x"},
      {"*", "a", "out/a"},
      {"logs/a.txt", "logs/a.txt", "out/a.txt"},
  };
  for (const auto& each : cases) {
    const JobSpec spec{.over = JobOver::kObjects, .glob = each.glob, .tasks = 1, .to = "out/"};
    EXPECT_EQ(ResultName(spec, 0, each.input), each.result) << each.glob;
  }
}

TEST(Job, ALargeObjectIsSeveralTasks) {
  const TaskInput whole{.name = "a.log", .size = 25};
  EXPECT_EQ(PiecesOf(whole, 0), std::vector{whole});
  EXPECT_EQ(PiecesOf(whole, 25), std::vector{whole});
  EXPECT_THAT(PiecesOf(whole, 10), ElementsAre(TaskInput{"a.log.00001", 10, {}, "a.log", 0},
                                               TaskInput{"a.log.00002", 10, {}, "a.log", 10},
                                               TaskInput{"a.log.00003", 5, {}, "a.log", 20}));
}

TEST(Job, NumberedResultsSortAsNumbersDo) {
  EXPECT_EQ(ResultName({.tasks = 1000, .to = "r/"}, 7, ""), "r/007");
  EXPECT_EQ(ResultName({.tasks = 1001, .to = "r/"}, 7, ""), "r/0007");
  EXPECT_EQ(ResultName({.tasks = 1, .to = "r/"}, 0, ""), "r/0");
}

TEST(Job, ACoordinatorIsReplacedOnlyWhenItGoes) {
  std::vector<NodeId> boxes(5);
  for (std::size_t i = 0; i < boxes.size(); ++i) boxes[i].bytes[0] = static_cast<std::uint8_t>(i + 1);
  const NodeId coordinator = CoordinatorOf("k3x", boxes);
  for (const NodeId box : boxes) {
    std::vector<NodeId> left = boxes;
    std::erase(left, box);
    EXPECT_EQ(CoordinatorOf("k3x", left) == coordinator, box != coordinator);
  }
}

TEST(Job, WorkersGoToTheHighestPriorityFirst) {
  EXPECT_THAT(ShareWorkers(4, {{0, 100}, {0, 100}}), ElementsAre(2, 2));
  EXPECT_THAT(ShareWorkers(4, {{0, 100}, {5, 100}}), ElementsAre(0, 4));
  EXPECT_THAT(ShareWorkers(4, {{0, 100}, {5, 0}}), ElementsAre(4, 1))
      << "a job without tasks here may try one";
  EXPECT_THAT(ShareWorkers(4, {{0, 0}}), ElementsAre(4));
}

TEST(Job, TasksTakeTheCoresThatServicesLeave) {
  EXPECT_EQ(WorkersBeside(8, 0.3), 8);
  EXPECT_EQ(WorkersBeside(8, 5.6), 2);
  EXPECT_EQ(WorkersBeside(2, 2.5), 1);
}

TEST(Job, EachVersionOfAServiceHasAJobOfItsOwn) {
  const std::string first = JobOfService("report", SpecHash{1});
  EXPECT_EQ(first, JobOfService("report", SpecHash{1}));
  EXPECT_NE(first, JobOfService("report", SpecHash{2}));
  EXPECT_NE(first, JobOfService("other", SpecHash{1}));
  EXPECT_EQ(first.find_first_not_of(kIdLetters), std::string::npos);
}

}  // namespace
}  // namespace hs
