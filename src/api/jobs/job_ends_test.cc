#include "api/jobs/job_ends.h"

#include <gtest/gtest.h>

#include "api/view_fixture_test.h"
#include "core/intent/keys.h"
#include "core/jobs/job.h"

namespace hs {
namespace {

TEST(DoneByJob, AServiceIsDoneWhenItsJobIsAndItsReplicaHasGivenUp) {
  const NodeView world = TestView();
  const DesiredService& api = world.services[0];
  const std::string job = JobOfService("api", api.hash);
  const struct {
    const char* why;
    std::string kind, subject, job;
    ReplicaState state;
    bool done;
  } cases[] = {
      {"its replica gave up", "job.done", "api", job, ReplicaState::kDone, true},
      {"its replica waits for the job", "job.done", "api", job, ReplicaState::kRunning, false},
      {"the job is that of an earlier version", "job.done", "api", "other123", ReplicaState::kDone, false},
      {"tasks failed again", "job.failed", "api", job, ReplicaState::kDone, false},
      {"a person's own job", "job.done", job, job, ReplicaState::kDone, false},
  };
  for (const auto& each : cases) {
    NodeView view = world;
    SetReport(view, 1, {TestReplica(api, 0xa1, each.state, Health::kUnhealthy)});
    SetReport(view, 2, {});
    const auto write =
        DoneByJob(view, {each.kind, each.subject, "3 of 3 tasks done", {ReasonCode::kJobEnded, each.job}});
    ASSERT_EQ(write.has_value(), each.done) << each.why;
    if (!write) continue;
    EXPECT_EQ(write->first, DoneKey("api"));
    EXPECT_EQ(write->second, DocumentBody(DoneDoc{"api", api.hash, 0}));
  }
}

}  // namespace
}  // namespace hs
