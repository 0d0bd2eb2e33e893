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

TEST(ServiceRuns, OtherServicesKeepTheirVersion) {
  EXPECT_EQ(JobGeneration({.name = "web", .command = {"httpd"}}, nullptr, 7), 0);
  ServiceSpec scheduled = JobServiceOf("a");
  scheduled.cron = CronSpec{};
  EXPECT_EQ(JobGeneration(scheduled, nullptr, 7), 0);
}

}  // namespace
}  // namespace hs
