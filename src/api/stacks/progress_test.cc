#include "api/stacks/progress.h"

#include <gtest/gtest.h>

#include "api/call_test.h"
#include "api/find.h"
#include "api/stacks/failed_rollouts.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/model/migration.h"

namespace hs {
namespace {

const Stamp kRevision{1'600'000'000'000, 0, TestNode(1)};

TEST(Progress, IsDoneWhenEveryServiceHasItsReplicasOfTheRevision) {
  auto view = TestView();
  auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_FALSE(progress.done);
  EXPECT_FALSE(progress.failed);
  EXPECT_EQ(progress.lines.at(0), "api  1/2 healthy, 1 starting (exit code 1)");
  EXPECT_EQ(progress.lines.at(1), "web  2/2 healthy");
  const auto& api = view.services[0];
  const auto& web = view.services[1];
  SetReport(view, 2,
            {TestReplica(web, 0xb2, ReplicaState::kRunning, Health::kHealthy),
             TestReplica(api, 0xa2, ReplicaState::kRunning, Health::kHealthy)});
  EXPECT_TRUE(DeployProgress(view, "shop", kRevision).done);
}

TEST(Progress, IsNotDoneWhileAServiceIsStoppedForItsVolume) {
  auto view = TestView();
  DesiredService& api = view.services[0];
  api.fixed = true;
  api.replicas = 0;
  SetReport(view, 1, {TestReplica(view.services[1], 0xb1, ReplicaState::kRunning, Health::kHealthy)});
  SetReport(view, 2, {TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy)});
  EXPECT_TRUE(DeployProgress(view, "shop", kRevision).done);
  api.held = true;
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_FALSE(progress.done);
  EXPECT_EQ(progress.lines.at(0), "api  waits while its volume is copied or restored");
}

TEST(Progress, AnOldVersionThatStillRunsIsNotDone) {
  auto view = TestView();
  view.services[1].hash = SpecHash{99};
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_EQ(progress.lines.at(1), "web  new version starting; the old one still serves");
  EXPECT_FALSE(progress.done);
}

TEST(Progress, IsNotDoneBeforeTheLastOldReplicaIsGone) {
  auto view = TestView();
  const auto& api = view.services[0];
  const auto& web = view.services[1];
  SetReport(view, 2,
            {TestReplica(web, 0xb2, ReplicaState::kRunning, Health::kHealthy),
             TestReplica(api, 0xa2, ReplicaState::kRunning, Health::kHealthy)});
  EXPECT_TRUE(DeployProgress(view, "shop", kRevision).done);
  auto old = TestReplica(web, 0xb3, ReplicaState::kDraining, Health::kHealthy);
  old.spec = SpecHash{99};
  SetReport(view, 3, {old});
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_FALSE(progress.done);
  EXPECT_EQ(progress.lines.at(1), "web  2/2 healthy; the old version is stopping");
}

TEST(Progress, WaitsForNoRunOfAScheduleWhoseLastOneIsDone) {
  auto view = TestView();
  DesiredService& web = view.services[1];
  web.spec.cron = CronSpec{.schedule = "0 3 * * *"};
  web.done = web.fixed = true;
  web.replicas = 0;
  const auto& api = view.services[0];
  auto last_run = TestReplica(web, 0xb2, ReplicaState::kDone, Health::kHealthy);
  last_run.spec = SpecHash{99};  // a version before
  SetReport(view, 1, {last_run, TestReplica(api, 0xa1, ReplicaState::kRunning, Health::kHealthy)});
  SetReport(view, 2, {TestReplica(api, 0xa2, ReplicaState::kRunning, Health::kHealthy)});
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_EQ(progress.lines.at(1), "web  runs on its cron schedule");
  EXPECT_TRUE(progress.done);
  EXPECT_EQ(json::serialize(Body(Ask(view, "GET", "/v1/why/web"))).find("scale command"), std::string::npos);
}

TEST(Progress, WaitsForNoRunThatBeganBeforeTheRevisionButForOneThatARestartAskedFor) {
  auto view = TestView();
  view.services[1].spec.cron = CronSpec{.schedule = "0 3 * * *"};
  view.services[1].replicas = 1;
  const auto& api = view.services[0];
  auto run = TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy);
  run.spec = SpecHash{99};  // a version before
  SetReport(view, 1, {run, TestReplica(api, 0xa1, ReplicaState::kRunning, Health::kHealthy)});
  SetReport(view, 2, {TestReplica(api, 0xa2, ReplicaState::kRunning, Health::kHealthy)});
  const Stamp revision = FindStack(view, "shop")->stamp;
  for (const WallMs earlier : {1, 0}) {
    NodeView seen = view;
    Document asked{RunKey("web"), revision, RunDoc{"web", 5, 5, "0 3 * * *"}};
    asked.stamp.wall_ms -= earlier;
    seen.documents.push_back(asked);
    EXPECT_EQ(DeployProgress(seen, "shop", revision).done, earlier == 1);
  }
}

TEST(Progress, FailsWhenTheRolloutStoppedAfterTheDeployAndNotBefore) {
  auto view = TestView();
  view.events.push_back(TestEvent("rollout.stopped", "api", "earlier", kRevision.wall_ms - 1));
  EXPECT_FALSE(DeployProgress(view, "shop", kRevision).failed);
  view.events.push_back(TestEvent("rollout.stopped", "api", "not healthy in time", kRevision.wall_ms + 1));
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.failed);
  EXPECT_EQ(progress.reason, "not healthy in time");
}

TEST(Progress, NamesTheReplicaThatStoppedTheRolloutWhenNoReportHasIt) {
  auto view = TestView();
  view.reports.clear();
  view.events.push_back(
      std::make_shared<const RecordBody>(Event{kRevision.wall_ms + 1,
                                               TestNode(1),
                                               "rollout.stopped",
                                               "api",
                                               "it has ended",
                                               {ReasonCode::kReplicaFailed, "api-000000a9"}}));
  EXPECT_EQ(DeployProgress(view, "shop", kRevision).ailing, std::vector<std::string>{"api-000000a9"});
}

TEST(Progress, AFailureThatIsToBeRolledBackWaitsBrieflyForTheControllersNote) {
  auto view = TestView();
  view.services[0].before = SpecHash{99};
  view.wall_ms = kRevision.wall_ms + 1;
  view.events.push_back(TestEvent("rollout.stopped", "api", "not healthy in time", view.wall_ms));
  EXPECT_FALSE(DeployProgress(view, "shop", kRevision).failed);
  view.wall_ms += 5'000;
  EXPECT_TRUE(DeployProgress(view, "shop", kRevision).failed);
}

TEST(Progress, AVersionThatGaveWayToTheOneBeforeHasFailedAndWhySaysSo) {
  auto view = TestView();
  view.services[1].fallback = "web-01 ended three times";
  view.documents.push_back({FallbackKey("web"), {kRevision.wall_ms - 1, 0, TestNode(1)}, FallbackDoc{"web"}});
  EXPECT_FALSE(DeployProgress(view, "shop", kRevision).failed) << "it failed before, and api was restarted";
  view.documents.Edit().back().stamp.wall_ms = kRevision.wall_ms + 1;
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.failed);
  EXPECT_EQ(progress.reason, "web is being rolled back to the previous version: web-01 ended three times");
  EXPECT_TRUE(
      CauseOf(view, "web")
          .starts_with(
              "web was rolled back to the previous version, since the newest one failed: web-01 ended "
              "three times; now "));
}

TEST(Progress, OfAVersionWhoseRolloutStoppedBeforeIsShortAndStopped) {
  auto view = TestView();
  view.steady.shortages = {{"api", 1, "the redeploy stopped: v2 ended", ShortOf::kVersion}};
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.is_short);
  EXPECT_TRUE(progress.stopped);
  EXPECT_EQ(progress.reason, "api: the redeploy stopped: v2 ended");
}

TEST(Progress, ARolloutThatStoppedGoesBeforeWhatHasNoPlace) {
  for (const bool api_first : {true, false}) {
    auto view = TestView();
    const Shortage stopped{"api", 1, "v2 ended", ShortOf::kVersion};
    const Shortage no_room{"web", 2, "no box fits", ShortOf::kRoom};
    view.steady.shortages = {api_first ? stopped : no_room, api_first ? no_room : stopped};
    SetReport(view, 1, {TestReplica(view.services[0], 0xa1, ReplicaState::kRunning, Health::kHealthy)});
    std::erase_if(view.reports, [](const auto& each) { return each.first == TestNode(3); });
    const auto progress = DeployProgress(view, "shop", kRevision);
    EXPECT_TRUE(progress.stopped);
    EXPECT_EQ(progress.reason, "api: v2 ended");
  }
}

TEST(Progress, EveryServiceThatHasNoPlaceIsNamed) {
  auto view = TestView();
  view.steady.shortages = {{"api", 1, "no box fits"}, {"web", 2, "a port is taken"}};
  view.reports.clear();
  SetReport(view, 1, {TestReplica(view.services[0], 0xa1, ReplicaState::kRunning, Health::kHealthy)});
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.is_short);
  EXPECT_NE(progress.reason.find("1 replica(s) of api cannot be placed: no box fits"), std::string::npos)
      << progress.reason;
  EXPECT_NE(progress.reason.find("2 replica(s) of web cannot be placed: a port is taken"), std::string::npos);
}

TEST(Progress, WhatTheControllerSaysOfAnEarlierVersionIsNotThisOne) {
  auto view = TestView();
  view.steady.shortages = {{"api", 2, "the redeploy stopped: v2 ended", ShortOf::kVersion}};
  SetReport(view, 1, {TestReplica(view.services[1], 0xb1, ReplicaState::kRunning, Health::kHealthy)});
  SetReport(view, 2, {TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy)});
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_FALSE(progress.is_short);
  EXPECT_FALSE(progress.stopped);
}

TEST(Progress, IsShortWhenAllThatFitsIsHealthy) {
  auto view = TestView();
  view.steady.shortages = {{"api", 1, "no box fits"}};
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.is_short);
  EXPECT_FALSE(progress.stopped);
  EXPECT_EQ(progress.reason, "1 replica(s) of api cannot be placed: no box fits");
}

TEST(Progress, WaitsForARevisionNotYetSeenAndFailsForOneThatWasReplaced) {
  const auto view = TestView();
  const auto later = DeployProgress(view, "shop", Stamp{kRevision.wall_ms + 1, 0, TestNode(1)});
  EXPECT_FALSE(later.done);
  EXPECT_FALSE(later.failed);
  EXPECT_TRUE(DeployProgress(view, "shop", Stamp{kRevision.wall_ms - 1, 0, TestNode(1)}).failed);
}

TEST(Progress, OneThatMayListenOnNoPortIsToldHowToSaySo) {
  auto view = TestView();
  DesiredService& api = view.services[0];
  api.spec.health = {.kind = HealthKind::kTcp};
  api.spec.http.reset();
  api.spec.ports.clear();
  const auto line = [&](Health health) {
    auto status = TestReplica(api, 0xa1, ReplicaState::kStarting, health);
    status.last_error = "10.0.0.1:7: Connection refused";
    status.error_code = ReasonCode::kPortRefuses;
    SetReport(view, 1, {status});
    return DeployProgress(view, "shop", kRevision).lines.at(0);
  };
  const std::string hint = "write healthcheck: {disable: true}";
  EXPECT_EQ(line(Health::kUnknown).find(hint), std::string::npos) << "it may only need longer";
  EXPECT_NE(line(Health::kUnhealthy).find(hint), std::string::npos);
  api.spec.http.emplace();
  EXPECT_EQ(line(Health::kUnhealthy).find(hint), std::string::npos) << "it has to listen";
}

TEST(Progress, FailsWhenEveryReplicaOfWhatIsNotHealthyCrashedAgainAndAgain) {
  auto view = TestView();
  view.services[0].replicas = 1;  // api
  const auto with_api = [&](ReplicaState state, std::uint32_t restarts, WallMs since_ms) {
    auto status = TestReplica(view.services[0], 0xa1, state, Health::kUnknown);
    status.restarts = restarts;
    status.since_ms = since_ms;
    status.last_error = "exit code 1";
    SetReport(view, 1,
              {TestReplica(view.services[1], 0xb1, ReplicaState::kRunning, Health::kHealthy), status});
    SetReport(view, 2, {TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy)});
    return DeployProgress(view, "shop", kRevision);
  };
  const WallMs after = kRevision.wall_ms + 1;
  EXPECT_FALSE(with_api(ReplicaState::kBackoff, 2, after).failed);
  EXPECT_FALSE(with_api(ReplicaState::kStarting, 3, after).failed) << "this time it may work";
  EXPECT_FALSE(with_api(ReplicaState::kBackoff, 3, kRevision.wall_ms - 1).failed) << "not since this deploy";
  const auto progress = with_api(ReplicaState::kBackoff, 3, after);
  EXPECT_TRUE(progress.failed);
  EXPECT_EQ(progress.reason,
            "shop does not become healthy: every replica of api exited 3 or more times (exit code 1); "
            "it stays deployed and is still retried: homeostat why shop");
  view.services[1].replicas = 3;  // web
  EXPECT_FALSE(with_api(ReplicaState::kBackoff, 3, after).failed)
      << "api may wait for what is still starting";
  view.services[1].replicas = 2;
  auto elsewhere = TestReplica(view.services[0], 0xa2, ReplicaState::kStarting, Health::kUnknown);
  SetReport(view, 2,
            {TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy), elsewhere});
  EXPECT_FALSE(DeployProgress(view, "shop", kRevision).failed) << "it has just got another box";
}

TEST(Progress, SaysWhetherDoorsHaveToTakeItUp) {
  auto view = TestView();
  EXPECT_FALSE(DeployProgress(view, "shop", kRevision).published);
  view.services[1].spec.ports.emplace_back();
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.published);
  EXPECT_TRUE(json::parse(ProgressJson(progress)).at("published").as_bool());
}

TEST(Progress, FailsForAStackThatWasRemovedAndWaitsForOneThatComesAfterARemoval) {
  auto view = TestView();
  const Stamp removed{kRevision.wall_ms + 10, 0, TestNode(2)};
  view.documents = {Document{StackKey("shop", 1), removed, std::monostate{}}};
  const auto progress = DeployProgress(view, "shop", kRevision);
  EXPECT_TRUE(progress.failed);
  EXPECT_EQ(progress.reason, "shop was removed meanwhile");
  EXPECT_FALSE(DeployProgress(view, "shop", Stamp{removed.wall_ms + 1, 0, TestNode(1)}).failed);
  EXPECT_FALSE(DeployProgress(view, "sho", kRevision).failed) << "another stack";
}

TEST(Progress, AServiceWhoseEndIsAwaitedCountsOnlyWhenItHasSucceeded) {
  auto view = TestView();
  DesiredService& migration = view.services[0];
  DesiredService& web = view.services[1];
  migration.replicas = web.replicas = 1;
  web.spec.depends_on = {{"api", DependencyCondition::kCompleted}};
  const ReplicaStatus serving = TestReplica(web, 0xb1, ReplicaState::kRunning, Health::kHealthy);
  SetReport(view, 2, {});
  const auto progress = [&](ReplicaState state, Health health, std::vector<ReplicaStatus> others) {
    others.push_back(TestReplica(migration, 0xa1, state, health));
    SetReport(view, 1, std::move(others));
    return DeployProgress(view, "shop", kRevision);
  };
  const Progress running = progress(ReplicaState::kRunning, Health::kHealthy, {serving});
  EXPECT_FALSE(running.done || running.failed);
  EXPECT_EQ(running.awaited, "api");
  EXPECT_TRUE(progress(ReplicaState::kDone, Health::kUnhealthy, {}).failed);
  EXPECT_TRUE(NeedsAnotherRun(view, migration));
  EXPECT_NE(WhyNotRolledOut(view, "shop"), "");
  EXPECT_TRUE(progress(ReplicaState::kBackoff, Health::kUnknown, {serving}).failed) << "at its first failure";
  EXPECT_FALSE(progress(ReplicaState::kBackoff, Health::kUnknown, {}).failed)
      << "a first deploy may be too early";
  migration.spec.restart.max_attempts = 5;
  EXPECT_FALSE(progress(ReplicaState::kBackoff, Health::kUnknown, {serving}).failed)
      << "it has attempts left";
  migration.done = true;
  migration.replicas = 0;
  EXPECT_TRUE(progress(ReplicaState::kDone, Health::kHealthy, {serving}).done);
  EXPECT_EQ(WhyNotRolledOut(view, "shop"), "");
}

TEST(Progress, AFailedMigrationIsAlsoSeenDuringItsNextAttempt) {
  auto view = TestView();
  DesiredService& migration = view.services[0];
  DesiredService& web = view.services[1];
  migration.replicas = web.replicas = 1;
  migration.spec.restart = kStatedRetries;
  web.spec.depends_on = {{"api", DependencyCondition::kCompleted}};
  ReplicaStatus again = TestReplica(migration, 0xa1, ReplicaState::kRunning, Health::kHealthy);
  again.restarts = 1;
  SetReport(view, 1, {again});
  SetReport(view, 2, {TestReplica(web, 0xb1, ReplicaState::kRunning, Health::kHealthy)});
  for (const bool is_of_this_deploy : {false, true}) {
    view.events.push_back(
        std::make_shared<const RecordBody>(Event{kRevision.wall_ms + (is_of_this_deploy ? 1 : -1),
                                                 TestNode(1),
                                                 "replica.backoff",
                                                 ReplicaName("api", again.id),
                                                 "",
                                                 {ReasonCode::kReplicaEnded, "exited with code 1"}}));
    const Progress progress = DeployProgress(view, "shop", kRevision);
    EXPECT_EQ(progress.failed, is_of_this_deploy);
    EXPECT_EQ(progress.reason.starts_with("api failed (exited with code 1)"), is_of_this_deploy)
        << progress.reason;
  }
}

TEST(Progress, AServiceThatWaitsForOneThatCrashesDoesNotHideIt) {
  auto view = TestView();
  view.services[0].replicas = 1;
  view.services[1].spec.depends_on = {{"api", DependencyCondition::kHealthy}};
  auto crashed = TestReplica(view.services[0], 0xa1, ReplicaState::kBackoff, Health::kUnknown);
  crashed.restarts = 3;
  SetReport(view, 1, {crashed});
  SetReport(view, 2, {});
  EXPECT_TRUE(DeployProgress(view, "shop", kRevision).failed);
}

}  // namespace
}  // namespace hs
