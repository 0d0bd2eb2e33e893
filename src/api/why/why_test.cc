#include "api/why/why.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "api/call_test.h"
#include "api/find.h"
#include "core/intent/keys.h"

namespace hs {
namespace {

TEST(Why, AScaledServiceSaysWhatMovedItLast) {
  auto view = TestView();
  view.services[1].fixed = false;
  view.services[1].spec.scale = ScaleSpec{.min = 1, .max = 9};
  view.services[1].replicas = 2;
  const auto words = [&] { return Explain(view, "web")->advice.back(); };
  EXPECT_EQ(words(), "it is autoscaled between 1 and 9 replicas: 2 now");
  view.events.push_back(TestEvent("scale.up", "web", "1 to 2 replicas: 14 requests/s come in"));
  EXPECT_EQ(words(),
            "it is autoscaled between 1 and 9 replicas: 2 now; last change, 2023-11-14 22:13:20 UTC: "
            "1 to 2 replicas: 14 requests/s come in");
}

TEST(Why, ItNamesTheSafetyOnlyWhileThatChangesTheLevel) {
  auto view = TestView();
  view.services[1].fixed = false;
  ScaleSpec& scale = view.services[1].spec.scale.emplace(ScaleSpec{.min = 1, .max = 9, .safety = 80});
  const auto named = [&] { return CauseOf(view, "web").find("safety") != std::string::npos; };
  EXPECT_FALSE(named());
  view.events.push_back(TestEvent("safety.more", "web", ""));
  EXPECT_TRUE(
      CauseOf(view, "web")
          .ends_with(
              "; x-scale.safety is 80, so the service runs more replicas than with the default of 50"));
  scale.safety = 0;
  EXPECT_FALSE(named()) << "the key was removed since";
  scale.safety = 5;
  EXPECT_FALSE(named()) << "the event is of another value";
  view.service_loads["web"].arrivals_s = 120;
  view.service_loads["web"].refused_s = 40;
  EXPECT_TRUE(
      CauseOf(view, "web").ends_with("; x-scale.safety is 5, so replicas are added only for sustained load"));
  EXPECT_TRUE(Explain(view, "web")->advice.at(0).starts_with("raise x-scale.safety"));
  scale.max = 2;
  EXPECT_FALSE(named()) << "the maximum is the cause";
}

TEST(Why, AHealthyServiceIsAsAskedSinceATime) {
  EXPECT_EQ(CauseOf(TestView(), "web"),
            "web is in the desired state: all 2 replicas are healthy, since 2023-11-14 22:13:20 UTC");
}

TEST(Why, AServiceBelowItsLevelNamesItsWorstReplicaAndTheError) {
  const auto why = Explain(TestView(), "api");
  EXPECT_EQ(why->cause,
            "1 of 2 replicas of api are healthy: api-000000a2 on n2 exited after 4 restarts and waits to be "
            "started "
            "again: exit code 1");
  EXPECT_NE(why->advice.at(0).find("homeostat logs api-000000a2"), std::string::npos);
  EXPECT_EQ(why->events.at(0).cause, "exit code 1");
}

TEST(Why, AShortageBeatsARestartingReplica) {
  auto view = TestView();
  view.steady.shortages = {{"api", 1, "no box has 64 GiB free"}};
  EXPECT_EQ(CauseOf(view, "api"), "1 of 2 replicas of api cannot be placed: no box has 64 GiB free");
}

TEST(Why, AShortageSaysWhatItIsAShortageOf) {
  auto view = TestView();
  view.documents.push_back({"quota/service.api", {}, QuotaDoc{"service.api", 1, 0, 0}, {}});
  view.documents.push_back({"quota/services", {}, QuotaDoc{"services", 3, 0, 0}, {}});
  view.services[0].spec.constraints = {{"node.labels.disk", "ssd", true}};
  const struct {
    ShortOf of;
    const char* advice;
  } kRows[] = {
      {ShortOf::kRoom, "add a box"},
      {ShortOf::kFitting,
       "its placement constraints require node.labels.disk == ssd: set a box's labels with homeostat up"},
      {ShortOf::kQuota, "raise the quota (now 3 replicas): homeostat quota set services"},
      {ShortOf::kMaximum, "raise its quota (now 1 replicas): homeostat quota set service.api --replicas 2"},
      {ShortOf::kVersion, "homeostat logs api  shows the logs of the new version"},
  };
  for (const auto& row : kRows) {
    view.steady.shortages = {{"api", 1, "for a reason", row.of}};
    const auto why = Explain(view, "api");
    EXPECT_EQ(why->advice.at(0).find(row.advice), 0u) << why->advice.at(0);
    const bool scale = std::ranges::any_of(why->advice, [](const std::string& advice) {
      return advice.find("homeostat scale") != std::string::npos;
    });
    EXPECT_EQ(scale, row.of == ShortOf::kRoom) << "no number helps against " << ToString(row.of);
  }
  std::erase_if(view.documents.Edit(), [](const Document& each) { return each.key == "quota/service.api"; });
  view.steady.shortages = {{"api", 1, "for a reason", ShortOf::kMaximum}};
  EXPECT_EQ(Explain(view, "api")->advice.at(0), "raise the maximum replica count in its compose file");
}

TEST(Why, WithoutRoomItSaysWhoGoesFirstAndWhichBoxIsDrained) {
  auto view = TestView();
  view.services[1].spec.priority = 800;
  view.services[1].spec.reserve.cpu_millicores = 1000;
  view.steady.shortages = {{"api", 1, "1 of 2 wanted: no box has room for one more", ShortOf::kRoom,
                            "no box has room for one more"}};
  EXPECT_EQ(CauseOf(view, "api"), "1 of 2 replicas of api cannot be placed: no box has room for one more");
  EXPECT_EQ(
      Explain(view, "api")->advice.at(0),
      "raise this service's x-priority, or scale down services with a higher priority: web (x-priority 800)");
  view.documents.push_back({.key = DrainKey(TestNode(2)), .body = DrainOrder{TestNode(2)}});
  EXPECT_EQ(Explain(view, "api")->advice.at(0), "cancel the drain of n2: homeostat drain --undo n2");
}

TEST(Why, AVolumeWithACopyIsNotGivenUpWithItsBox) {
  auto view = TestView();
  const NodeId lost = TestNode(9);  // of a cluster that was restored: no member has met it
  view.services[0].group = {.name = "shop_data", .box = lost, .volume = "shop_data"};
  view.services[0].spec.mounts = {{.source = "shop_data", .target = "/data"}};
  view.services[0].spec.copies = {{.volume = "shop_data", .every = 1h}};
  view.documents.push_back({.key = VolumeKey("shop_data"), .body = VolumeDoc{"shop_data", lost}});
  view.steady.shortages = {{"api", 1, "its volume is on a box that is no longer a member", ShortOf::kVolume}};
  EXPECT_EQ(Explain(view, "api")->advice.at(0).find("bring that box back: no other box has"), 0U);
  view.documents.push_back(
      {.key = VolumeKey("..shop_data"), .body = VolumeDoc{"..shop_data", lost, "a copy"}});
  EXPECT_TRUE(Explain(view, "api")->advice.empty()) << "it was removed, and its volume comes back";
  view.documents.push_back({.key = NodeKey(lost), .body = NodeDoc{lost, "box9", {}}});
  EXPECT_TRUE(Explain(view, "api")->advice.at(1).ends_with("newest backup: homeostat nodes rm box9"));
}

// All replicas of web are healthy.
TEST(Why, AServiceThatLosesRequestsIsNotAsAsked) {
  auto view = TestView();
  ServiceLoad& load = view.service_loads["web"];
  load.arrivals_s = 120;
  load.refused_s = 0.9F;
  EXPECT_EQ(CauseOf(view, "web").find("web is in the desired state"), 0U) << "less than 1 %";
  load.refused_s = 40;
  EXPECT_EQ(
      CauseOf(view, "web"),
      "web refuses 40.0 of 120.0 requests/s: that is more traffic in total than its 2 replicas can handle");
  EXPECT_EQ(Explain(view, "web")->code, ReasonCode::kLosesRequests);
  EXPECT_EQ(Explain(view, "web")->advice.at(0), "run more replicas: homeostat scale web=3");
  view.services[1].fixed = false;
  view.services[1].spec.scale = ScaleSpec{.min = 1, .max = 2};
  EXPECT_EQ(Explain(view, "web")->advice.at(0), "raise x-scale.max in its compose file (currently 2)");
  view.services[1].spec.scale->max = 9;
  EXPECT_EQ(Explain(view, "web")->advice.at(0).find("no action is needed: autoscaling adds"), 0U);
  load.refused_s = 0;
  load.errors_s = 30;
  EXPECT_EQ(CauseOf(view, "web").find("30.0 of 120.0 requests/s to web fail"), 0U) << CauseOf(view, "web");
  load.arrivals_s = 0;
  EXPECT_EQ(CauseOf(view, "web").find("30.0 of 30.0 requests/s"), 0U) << "they arrived a second earlier";
  load = {.service = "web", .arrivals_s = 280, .completions_s = 60, .refused_s = 300};
  EXPECT_EQ(CauseOf(view, "web").find("web refuses 300.0 of 360.0 requests/s"), 0U) << "some are served";
}

TEST(Why, AHangIsNotCalledTrafficAndClientsThatLeaveAQueueAreNamed) {
  auto view = TestView();
  ServiceLoad& load = view.service_loads["web"];
  load = {.service = "web", .arrivals_s = 2, .refused_s = 2, .in_flight = 20};
  EXPECT_TRUE(CauseOf(view, "web").contains("its 2 replicas answered none")) << CauseOf(view, "web");
  load = {.service = "web", .arrivals_s = 15, .completions_s = 15, .abandoned_s = 6};
  EXPECT_TRUE(CauseOf(view, "web").contains("desired state")) << "They may leave long polls.";
  load.queued = 5;
  EXPECT_TRUE(CauseOf(view, "web").contains("6.0 requests/s to web leave before")) << CauseOf(view, "web");
}

TEST(Why, AReplicaThatEndsAgainAndAgainIsToldWhileItIsHealthyInBetween) {
  auto view = TestView();
  view.wall_ms = 1'700'000'060'000;
  auto again = TestReplica(view.services[1], 0xb2, ReplicaState::kRunning, Health::kHealthy);
  again.restarts = 7;
  SetReport(view, 2, {again});
  EXPECT_EQ(CauseOf(view, "web").find("web is in the desired state"), 0U) << "it was long ago";
  view.events.push_back(TestEvent("replica.backoff", "web-000000b2", "exit code 3; started again in 2 s",
                                  {ReasonCode::kReplicaEnded, "exit code 3"}));
  EXPECT_EQ(CauseOf(view, "web"),
            "web is running now, but its replica web-000000b2 on n2 exited 7 times, last at 2023-11-14 "
            "22:13:20 UTC: exit code 3");
}

TEST(Why, APlainProcessThatMayServeNothingIsToldOfItsPort) {
  auto view = TestView();
  auto silent = TestReplica(view.services[0], 0xa2, ReplicaState::kStarting, Health::kUnhealthy);
  silent.last_error = "127.0.0.11:20001: Connection refused";
  silent.error_code = ReasonCode::kPortRefuses;
  SetReport(view, 2, {silent});
  EXPECT_EQ(Explain(view, "api")->advice.at(0).find("it is healthy once it listens on the port in $PORT"),
            0U);
  view.services[0].spec.ports = {{9100, true}};
  EXPECT_EQ(Explain(view, "api")->advice.at(0).find("homeostat logs"), 0U) << "it serves something";
}

TEST(Why, TheNodeThatHearsOfAllLoadsIsAskedAboutAService) {
  auto view = TestView();
  EXPECT_EQ(StatusOf(Ask(view, "GET", "/v1/why/web")), 200) << "it is this one";
  view.controller = TestNode(2);
  const auto asked = Ask(view, "GET", "/v1/why/web");
  const auto* ask = std::get_if<AskNodeCommand>(&asked);
  ASSERT_NE(ask, nullptr);
  EXPECT_EQ(ask->node, TestNode(2));
  EXPECT_EQ(ask->target, "/v1/why/web");
  EXPECT_EQ(StatusOf(Ask(view, "GET", "/v1/why/n3")), 200) << "of a box this node knows as much";
  view.members[1].state = MemberState::kDead;
  EXPECT_EQ(StatusOf(Ask(view, "GET", "/v1/why/web")), 200) << "the decider died";
}

TEST(Why, WhatIsNoReplicaIsNotGone) {
  auto view = TestView();
  view.events.push_back(TestEvent("job.done", "k7m2qa", "job k7m2qa: 4 of 4 tasks done"));
  EXPECT_EQ(CauseOf(view, "k7m2qa"), "job k7m2qa: 4 of 4 tasks done");
}

TEST(Why, WhereNoBoxOffersAGpuTheCommandIsNamedThatDoes) {
  auto view = TestView();
  view.services[0].spec.constraints = {{"node.device", "nvidia.com/gpu=0", true}};
  view.steady.shortages = {{"api", 1, "no box has a GPU (nvidia.com/gpu=0) for it", ShortOf::kFitting}};
  const auto why = Explain(view, "api");
  EXPECT_NE(why->advice.at(0).find("nvidia-ctk cdi generate --output=/etc/cdi/nvidia.yaml"),
            std::string::npos);
}

TEST(Why, AMetricThatDoesNotComeIsNamedAsTheReasonOfALevelThatHolds) {
  auto view = TestView();
  auto& api = view.services[0];
  api.fixed = false;
  api.spec.scale =
      ScaleSpec{.min = 1, .max = 9, .target = ScaleTarget::kMetric, .value = 5, .metric = "queue"};
  const auto told = [&](const std::string& words) {
    const auto why = Explain(view, "api");
    return std::ranges::any_of(
        why->advice, [&](const std::string& advice) { return advice.find(words) != std::string::npos; });
  };
  EXPECT_FALSE(told("scaling is paused"));
  view.events.push_back(TestEvent("metric.missing", "api", "GET http://127.0.0.1:1/metrics: answered 404"));
  EXPECT_TRUE(
      told("scaling is paused, because queue is not reported: GET http://127.0.0.1:1/metrics: answered 404"));
  view.events.push_back(TestEvent("metric.back", "api", "all replicas on n1 report the metric again"));
  EXPECT_FALSE(told("scaling is paused"));
  view.service_loads["api"].metric_replicas = 0;
  EXPECT_TRUE(told("scaling is paused, because queue is not reported by 1 of 1 replicas"));
}

TEST(Why, AStoppedRolloutIsToldWhileTheVersionIsWantedThatDoesNotGetHealthy) {
  auto view = TestView();
  view.steady.shortages = {{"api", 1, "no box fits"},
                           {"api", 2, "the redeploy stopped: v2 ended", ShortOf::kVersion}};
  EXPECT_EQ(CauseOf(view, "api"), "api: the redeploy stopped: v2 ended");
  EXPECT_EQ(CauseOf(view, "shop"), "api: the redeploy stopped: v2 ended");
  EXPECT_EQ(CauseOf(view, "web").find("web is in the desired state"), 0u);
  // None of the wanted version ails: the controller still speaks of the one before it.
  SetReport(view, 2, {});
  EXPECT_EQ(CauseOf(view, "api"), "1 of 2 replicas of api cannot be placed: no box fits");
}

// v2 of api has one replica, and what else runs is of v1.
NodeView HalfWay(ReplicaState state, Health health, const std::string& error) {
  auto view = TestView();
  const DesiredService& api = view.services[0];
  auto fresh = TestReplica(api, 0xa9, state, health);
  fresh.last_error = error;
  auto old = TestReplica(api, 0xa1, ReplicaState::kRunning, Health::kHealthy);
  old.spec = SpecHash{99};
  auto other = old;
  other.id = ReplicaId{0xa2ull << 32};
  SetReport(view, 1, {old, other});
  SetReport(view, 2, {fresh});
  return view;
}

TEST(Why, AStoppedRolloutIsToldByItsEventUntilANewControllerSeesItFail) {
  const std::string cause = "new replica api-000000a9 on n2 is not healthy after 60 s";
  auto view = HalfWay(ReplicaState::kBackoff, Health::kUnhealthy, "exit code 2");
  view.events.push_back(
      TestEvent("rollout.stopped", "api", cause, {ReasonCode::kReplicaFailed, "api-000000a9"}));
  EXPECT_EQ(CauseOf(view, "api"), "api: the redeploy stopped: " + cause + "; the old version keeps running");
  SetReport(view, 1, {});
  EXPECT_EQ(CauseOf(view, "api"),
            "api: the redeploy stopped: " + cause + "; no replica of the old version runs");
  view = HalfWay(ReplicaState::kRunning, Health::kHealthy, "");
  view.events.push_back(
      TestEvent("rollout.stopped", "api", cause, {ReasonCode::kReplicaFailed, "api-000000a9"}));
  EXPECT_EQ(CauseOf(view, "api").find("a new version of api is being rolled out"), 0u)
      << "it got healthy after all: " << CauseOf(view, "api");
}

TEST(Why, ARolloutThatStoppedBeforeThePresentRevisionIsAnOldStory) {
  auto view = HalfWay(ReplicaState::kBackoff, Health::kUnhealthy, "exit code 2");
  view.events.push_back(
      std::make_shared<const RecordBody>(Event{view.services[0].revision.wall_ms - 1,
                                               TestNode(1),
                                               "rollout.stopped",
                                               "api",
                                               "api-000000a9",
                                               {ReasonCode::kReplicaFailed, "api-000000a9"}}));
  EXPECT_EQ(CauseOf(view, "api").find("redeploy stopped"), std::string::npos);
}

TEST(Why, ARolloutUnderWaySaysHowFarItIsAndWhatItWaitsFor) {
  auto view = HalfWay(ReplicaState::kStarting, Health::kUnknown, "connection refused");
  EXPECT_EQ(
      CauseOf(view, "api"),
      "a new version of api is being rolled out: 0 of 2 replicas run it; api-000000a9 on n2 was started at "
      "2023-11-14 22:13:20 UTC and is not healthy yet: connection refused");
  EXPECT_EQ(CauseOf(view, "shop"), CauseOf(view, "api")) << "its stack is not as asked either";
  view = HalfWay(ReplicaState::kRunning, Health::kHealthy, "");
  EXPECT_EQ(CauseOf(view, "api"), "a new version of api is being rolled out: 1 of 2 replicas run it");
  view.services[0].replicas = 1;
  EXPECT_EQ(
      CauseOf(view, "api"),
      "a new version of api is being rolled out: 1 of 1 replicas run it, and 2 of the old replicas have yet "
      "to stop");
}

TEST(Why, AServiceThatWaitsForAnotherSaysWhatAilsThat) {
  auto view = TestView();
  view.services[1].spec.depends_on = {{"api", DependencyCondition::kHealthy}};
  SetReport(view, 1, {});
  NodeReport report = *ReportOf(view, TestNode(2));
  std::erase_if(report.replicas, [](const ReplicaStatus& status) { return status.service == "web"; });
  view.reports[TestNode(2)] = std::make_shared<const RecordBody>(report);
  view.steady.pending = {"api: 1 replica not healthy yet",
                         {"web: waits for api to be healthy", {ReasonCode::kServiceWaits, "web", "api"}}};
  EXPECT_EQ(
      CauseOf(view, "web"),
      "0 of 2 replicas of web are healthy: web: waits for api to be healthy; 0 of 2 replicas of api are "
      "healthy: "
      "api-000000a2 on n2 exited after 4 restarts and waits to be started again: exit code 1");
}

TEST(Why, AServiceThatRanToItsEndIsWell) {
  auto view = TestView();
  view.services[0].done = true;
  EXPECT_EQ(CauseOf(view, "api"), "api completed successfully");
  EXPECT_EQ(CauseOf(view, "shop"), "shop is in the desired state: all its 2 services have their replicas");
}

TEST(Why, AHealthyServiceThatADoorDoesNotServeSaysSo) {
  auto view = TestView();
  view.services[1].spec.ports = {{9100, true}};
  NodeReport report = *ReportOf(view, TestNode(1));
  const auto told = [&](const std::string& error, const std::vector<std::string>& services = {}) {
    report.door_error = error;
    report.door_services = services;
    view.reports[TestNode(1)] = std::make_shared<const RecordBody>(report);
    return CauseOf(view, "web");
  };
  EXPECT_NE(told("service web cannot listen on 127.0.0.11:9100: x has it", {"web"})
                .find(", but the door of n1 does not"),
            std::string::npos);
  EXPECT_NE(told("service api cannot listen on :9101: x; HAProxy does not answer").find("does not answer"),
            std::string::npos);
  EXPECT_EQ(told("service api cannot listen on 127.0.0.11:9101: service web has it", {"api"}).find("but"),
            std::string::npos);
  EXPECT_EQ(told("").find("but"), std::string::npos);
}

TEST(Why, WhatNoStackAsksForAndWhatDoorsLackIsNotHidden) {
  auto view = TestView();
  view.services.pop_back();
  EXPECT_EQ(CauseOf(view, "web"),
            "2 replicas of web are left running, though they belong to no stack that this node knows");
  view = TestView();
  NodeReport report = *ReportOf(view, TestNode(1));
  report.door_error = "haproxy is not installed";
  view.reports[TestNode(1)] = std::make_shared<const RecordBody>(report);
  EXPECT_EQ(CauseOf(view, "cluster"),
            "the cluster has been steady for 34 s, but a problem on n1: the door does not work: haproxy is "
            "not installed");
}

TEST(Why, WithoutAControllerNothingIsPlanned) {
  auto view = TestView();
  view.controller = {};
  view.reports.clear();
  EXPECT_EQ(CauseOf(view, "web"),
            "0 of 2 replicas of web are healthy: no controller is known, so no replicas can be scheduled");
}

TEST(Why, AReplicaThatIsGoneIsExplainedByItsLastEvent) {
  auto view = TestView();
  view.events.push_back(TestEvent("replica.stopped", "web-00000099", "web was scaled down to 2"));
  EXPECT_EQ(CauseOf(view, "web-00000099"), "web-00000099 is gone: web was scaled down to 2");
}

TEST(Why, APlannedReplicaThatNobodyReportedYetNamesItsNodeAndThePlansReason) {
  auto view = TestView();
  PlanSlice slice;
  slice.node = TestNode(3);
  slice.assignments = {{ReplicaId{0x77ull << 32}, "web", {}, {}, "n3 has the fewest replicas of web"}};
  view.slices[TestNode(3)] = std::make_shared<const RecordBody>(slice);
  EXPECT_EQ(CauseOf(view, "web-00000077"),
            "web-00000077 is assigned to n3, which has not reported the replica's state yet: n3 has the "
            "fewest replicas of web");
}

TEST(Why, AStackIsAsItsWorstServiceAndTheClusterAsItsSteadyState) {
  auto view = TestView();
  EXPECT_EQ(CauseOf(view, "shop").find("1 of 2 replicas of api"), 0u);
  EXPECT_EQ(CauseOf(view, "cluster").find("the cluster has been steady for 34 s, but api: 1 of 2"), 0u);
  view.services[0].replicas = 1;
  EXPECT_EQ(CauseOf(view, "cluster"),
            "the cluster has been steady for 34 s: everything is in the desired state");
  view.steady.steady = false;
  view.steady.pending = {"api-000000a2 starts on n2"};
  EXPECT_EQ(CauseOf(view, ""), "the cluster has not been steady for 34 s: api-000000a2 starts on n2");
}

TEST(Why, AnUnknownNameIsAnError) { EXPECT_FALSE(Explain(TestView(), "nobody")); }

}  // namespace
}  // namespace hs
