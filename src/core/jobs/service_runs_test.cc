#include "core/jobs/service_runs.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <set>

#include "core/jobs/job.h"

namespace hs {
namespace {

ServiceSpec JobServiceOf(const std::string& program) {
  return {.name = "count", .command = {std::string(kJobCommand), "--", program}};
}

TEST(ServiceRuns, AVersionThatComesBackHasAJobOfItsOwn) {
  std::optional<ServiceSpec> running;
  std::uint64_t revision = 0;
  const auto deploy = [&](ServiceSpec spec) {
    if (running) spec.generation = std::max(spec.generation, running->generation);
    spec.generation = JobGeneration(spec, running ? &*running : nullptr, revision++);
    running = spec;
    return JobOfService(spec.name, HashOf(spec));
  };
  const std::string first = deploy(JobServiceOf("a"));
  EXPECT_EQ(first, JobOfService("count", HashOf(JobServiceOf("a")))) << "a new stack has the file's version";
  EXPECT_EQ(deploy(JobServiceOf("a")), first) << "an unchanged file runs nothing";
  std::set<std::string> jobs{first};
  EXPECT_TRUE(jobs.insert(deploy(JobServiceOf("b"))).second);
  EXPECT_TRUE(jobs.insert(deploy(JobServiceOf("a"))).second) << "a rollback";
  for (int i = 0; i < 2; ++i) {
    running.reset();
    EXPECT_TRUE(jobs.insert(deploy(JobServiceOf("a"))).second) << "after rm";
  }
}

TEST(ServiceRuns, JobsRunAgainAfterTheJobTheyWaitFor) {
  const auto after = [](const std::string& name, const std::string& awaited) {
    ServiceSpec job = JobServiceOf("cat");
    job.name = name;
    job.depends_on = {{awaited, DependencyCondition::kCompleted}};
    return job;
  };
  std::vector<ServiceSpec> running{after("third", "second"), after("second", "count"),
                                   JobServiceOf("a"),        after("web", "count"),
                                   after("report", "web"),   after("nightly", "count")};
  running[3].command = {"httpd"};
  running[5].cron = CronSpec{};
  std::vector<ServiceSpec> asked = running;
  EXPECT_TRUE(RerunDependentJobs(asked, running, 4).empty());
  ++asked[2].generation;
  ++asked[3].generation;
  EXPECT_EQ(RerunDependentJobs(asked, running, 4), (std::vector<std::string>{"second", "third"}));
  EXPECT_EQ(asked[0].generation, 4);
}

TEST(ServiceRuns, OtherServicesKeepTheirVersion) {
  EXPECT_EQ(JobGeneration({.name = "web", .command = {"httpd"}}, nullptr, 7), 0);
  ServiceSpec scheduled = JobServiceOf("a");
  scheduled.cron = CronSpec{};
  EXPECT_EQ(JobGeneration(scheduled, nullptr, 7), 0);
}

}  // namespace
}  // namespace hs
