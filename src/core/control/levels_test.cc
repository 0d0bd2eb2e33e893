#include "core/control/levels.h"

#include <gtest/gtest.h>

#include "core/model/latency.h"

namespace hs {
namespace {

// A service `web` of 1 to 20 replicas with all that is measured about it.
struct LevelsFixture {
  std::vector<DesiredService> services{1};
  std::map<std::string, ServiceCounts> counts{{"web", {.healthy = 2}}};
  std::vector<ServiceLoad> loads;
  std::map<std::string, Duration> start_up;
  std::map<std::string, ServiceLevel> published;
  double coverage = 1;
  Levels levels;
  Time now{};

  LevelsFixture() {
    services[0].spec.name = "web";
    services[0].spec.scale = ScaleSpec{.min = 1, .max = 20, .target = ScaleTarget::kInFlight, .value = 4};
    services[0].fixed = false;
  }
  LevelsInput Input() const { return {services, counts, loads, coverage, start_up, published}; }
  LevelsOutcome Second() {
    now += 1s;
    return levels.Step(now, Input());
  }
  std::uint32_t Level() { return Second().levels.at(0).wanted; }
  void Load(float in_flight, float queued = 0) {
    loads = {{.service = "web",
              .arrivals_s = 100,
              .completions_s = 100,
              .in_flight = in_flight + queued,
              .queued = queued}};
    loads[0].replicas = counts["web"].healthy;
  }
};

TEST(Levels, AServiceOnHoldScalesUpAndNotDown) {
  LevelsFixture web;
  const auto level_at = [&](float in_flight) {
    web.Load(in_flight);
    for (int i = 0; i < 400; ++i) web.Second();
    return web.Level();
  };
  web.services[0].on_hold = true;
  EXPECT_EQ(level_at(38), 10u);
  EXPECT_EQ(level_at(1), 10u);
  web.services[0].on_hold = false;
  EXPECT_EQ(level_at(1), 1u);
}

TEST(Levels, ANewControllerContinuesAVerdictOfFutilityUntilTheOverloadEnds) {
  LevelsFixture web;
  const Reason futile{ReasonCode::kScalingFutile, "web", "db"};
  web.published["web"] = {.service = "web", .wanted = 2, .granted = 2, .cause = "held", .reason = futile};
  web.Load(30, 200);
  for (int i = 0; i < 20; ++i) {
    const ServiceLevel level = web.Second().levels.at(0);
    ASSERT_EQ(std::tuple(level.wanted, level.cause, level.reason), std::tuple(2U, "held", futile));
  }
  web.loads.clear();
  std::vector<Decision> events;
  for (int i = 0; i < 15 && events.empty(); ++i) events = web.Second().futility;
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].kind, "scale.resumed");
  EXPECT_FALSE(web.Second().levels.at(0).reason);
}

TEST(Levels, OnlySomeTargetsHaveAnswersToCompare) {
  const struct {
    const char* why;
    ScaleTarget target;
    float in_flight;
    bool has_answers;
  } cases[] = {
      {"automatic", ScaleTarget::kAutomatic, 30, true},
      {"CPU", ScaleTarget::kCpu, 30, true},
      {"requests in flight", ScaleTarget::kInFlight, 30, true},
      {"connections that stay open", ScaleTarget::kInFlight, 5000, false},
      {"a metric", ScaleTarget::kMetric, 30, false},
      {"messages", ScaleTarget::kSubject, 30, false},
  };
  for (const auto& c : cases) {
    LevelsFixture web;
    web.services[0].spec.scale->target = c.target;
    web.Load(c.in_flight);
    EXPECT_EQ(SampleOf(web.services[0], web.Input())->has_answers, c.has_answers) << c.why;
  }
}

TEST(Levels, ReplicasOnFullBoxesNeedABoxOnlyIfAPoolCanBringOne) {
  LevelsFixture web;
  web.Load(30);
  LevelsInput input = web.Input();
  input.on_full_boxes = {"web"};
  EXPECT_FALSE(SampleOf(web.services[0], input)->needs_box);
  input.has_pool = true;
  EXPECT_TRUE(SampleOf(web.services[0], input)->needs_box);
}

TEST(Levels, AFixedServiceHasNone) {
  LevelsFixture desk;
  desk.services[0].fixed = true;
  EXPECT_TRUE(desk.Second().levels.empty());
}

TEST(Levels, ASafetyThatIsDeployedHoldsAtOnceAndIsToldWhenItMatters) {
  LevelsFixture desk;
  std::vector<std::string> told;
  const auto run = [&](int seconds, float in_flight) {
    desk.Load(in_flight);
    for (int i = 0; i < seconds; ++i) {
      for (const SafetyNews& news : desk.Second().safety) told.push_back(news.reason);
    }
    return desk.Level();
  };
  EXPECT_EQ(run(20, 38), 10u);
  EXPECT_EQ(run(200, 1), 1u);
  EXPECT_TRUE(told.empty()) << "without the key there is nothing to tell";
  desk.services[0].spec.scale->safety = 90;
  EXPECT_EQ(run(20, 38), 10u);
  EXPECT_EQ(run(400, 1), 10u);
  EXPECT_EQ(told, (std::vector<std::string>{"with x-scale safety 90, the service runs about as many replicas "
                                            "as it would with the default of 50: currently 10",
                                            "with x-scale safety 90, the service runs more replicas than it "
                                            "would with the default of 50: currently 10"}));
  desk.services[0].spec.scale->safety = 0;
  EXPECT_EQ(run(100, 1), 1u) << "the key was removed";
  EXPECT_EQ(told.size(), 2u);
}

TEST(Levels, IdleConnectionsGetReplicasOnlyWhereRequestsInFlightAreTheTarget) {
  const auto level = [](ScaleTarget target, float cpu) {
    LevelsFixture desk;
    desk.services[0].spec.scale->target = target;
    desk.loads = {
        {.service = "web", .arrivals_s = 2, .completions_s = 2, .in_flight = 300, .cpu = cpu, .replicas = 2}};
    desk.loads[0].latency = {{LatencyBucket(0.01), 1}, {LatencyBucket(3600), 1}};
    for (int i = 0; i < 10; ++i) desk.Second();
    return desk.Level();
  };
  EXPECT_EQ(level(ScaleTarget::kAutomatic, 0.01F), 2u);
  EXPECT_EQ(level(ScaleTarget::kAutomatic, 1.9F), 20u) << "they are worked on";
  EXPECT_EQ(level(ScaleTarget::kInFlight, 0.01F), 20u);
}

TEST(Levels, StartsFromWhatWasPublishedElseFromWhatRuns) {
  LevelsFixture desk;
  EXPECT_EQ(desk.Level(), 2u) << "two run";
  LevelsFixture taken_over;
  taken_over.published["web"] = {"web", 7, 5, 0, "it was busy"};
  const auto outcome = taken_over.Second();
  EXPECT_EQ(outcome.levels.at(0).wanted, 7u) << "what was wanted, not what could be granted";
  EXPECT_EQ(outcome.levels.at(0).cause, "it was busy");
  LevelsFixture fresh;
  fresh.counts.clear();
  fresh.services[0].spec.replicas = 3;
  EXPECT_EQ(fresh.Level(), 3u) << "deploy.replicas";
  LevelsFixture outside;
  outside.counts["web"].healthy = 99;
  EXPECT_EQ(outside.Level(), 20u) << "never above max";
}

TEST(Levels, AServiceThatWasRemovedBeginsAnewThoughItComesBackWithinASecond) {
  LevelsFixture desk;
  desk.Load(40, 20);
  for (int i = 0; i < 10; ++i) desk.Second();
  ASSERT_GE(desk.Level(), 10u);
  desk.levels.Keep({});
  desk.counts.clear();
  desk.loads.clear();
  EXPECT_EQ(desk.Level(), desk.services[0].spec.replicas);
}

TEST(Levels, RisesWithLoadSaysSoAndKeepsTheLevelOverADeploy) {
  LevelsFixture desk;
  desk.Load(40, 20);
  std::uint32_t level = 0;
  std::vector<LevelChange> changes;
  for (int i = 0; i < 10; ++i) {
    const auto outcome = desk.Second();
    level = outcome.levels.at(0).wanted;
    changes.insert(changes.end(), outcome.changes.begin(), outcome.changes.end());
  }
  EXPECT_GE(level, 10u) << "40 in flight, 4 each";
  ASSERT_FALSE(changes.empty());
  EXPECT_TRUE(changes[0].up);
  EXPECT_FALSE(changes[0].reason.empty());
  desk.services[0].hash = SpecHash{9};
  desk.services[0].spec.command = {"another"};
  EXPECT_EQ(desk.Level(), level);
}

TEST(Levels, ForgetsAServiceThatIsRemoved) {
  LevelsFixture desk;
  desk.Load(40);
  for (int i = 0; i < 10; ++i) desk.Second();
  const auto services = std::exchange(desk.services, {});
  EXPECT_TRUE(desk.Second().levels.empty());
  desk.services = services;
  desk.loads.clear();
  EXPECT_EQ(desk.Level(), 2u) << "a new service of that name starts anew";
}

TEST(Levels, SilenceNeverLowers) {
  LevelsFixture desk;
  desk.counts["web"].healthy = 9;
  EXPECT_EQ(desk.Level(), 9u);
  for (int i = 0; i < 3600; ++i) desk.Second();
  EXPECT_EQ(desk.Level(), 9u) << "no door ever told of a request: perhaps none measures";
  desk.Load(1);
  EXPECT_EQ(desk.Level(), 9u);
  desk.loads.clear();
  desk.coverage = 0;
  for (int i = 0; i < 3600; ++i) desk.Second();
  EXPECT_EQ(desk.Level(), 9u) << "nobody heard";
  desk.coverage = 0.9;
  for (int i = 0; i < 3600; ++i) desk.Second();
  EXPECT_EQ(desk.Level(), 9u) << "one of ten silent";
  desk.coverage = 1;
  for (int i = 0; i < 3600; ++i) desk.Second();
  EXPECT_EQ(desk.Level(), 1u) << "heard by all, and idle";
}

TEST(Levels, AMetricThatNotAllReplicasGiveIsNoMetric) {
  LevelsFixture desk;
  desk.Load(1);
  desk.loads[0].metric = 50;
  desk.loads[0].metric_replicas = 1;
  EXPECT_FALSE(SampleOf(desk.services[0], desk.Input())->app_metric);
  desk.loads[0].metric_replicas = 2;
  EXPECT_EQ(SampleOf(desk.services[0], desk.Input())->app_metric, 50);
}

TEST(Levels, ASubjectThatTwoBoxesCountIsCountedOnce) {
  LevelsFixture desk;
  desk.services[0].spec.scale = ScaleSpec{.min = 1, .max = 20, .target = ScaleTarget::kSubject, .value = 50};
  desk.counts["web"].healthy = 8;
  for (int i = 0; i < 300; ++i) desk.Second();
  EXPECT_EQ(desk.Level(), 8u) << "no count is not a count of 0";
  desk.loads = {{.service = "web", .metric = 2 * 480, .metric_replicas = 2}};
  EXPECT_EQ(SampleOf(desk.services[0], desk.Input())->app_metric, 480);
  for (int i = 0; i < 10; ++i) desk.Second();
  EXPECT_NEAR(desk.Level(), 11, 1);
}

TEST(Levels, CpuIsAShareOfWhatIsReserved) {
  LevelsFixture desk;
  desk.Load(1);
  desk.loads[0].cpu = 1;
  EXPECT_DOUBLE_EQ(*SampleOf(desk.services[0], desk.Input())->cpu_share, 0.5) << "two replicas, a core each";
  desk.services[0].spec.reserve.cpu_millicores = 250;
  EXPECT_DOUBLE_EQ(*SampleOf(desk.services[0], desk.Input())->cpu_share, 2) << "twice what they reserve";
}

TEST(Levels, ALearnedCapacityIsToldOnlyWhenItMoved) {
  LevelsFixture desk;
  desk.services[0].spec.scale->target = ScaleTarget::kAutomatic;
  desk.Load(10);
  std::size_t told = 0;
  double last = -1;
  for (int i = 0; i < 600; ++i) {
    desk.loads[0].latency = {{LatencyBucket(0.010 + 0.0001 * (i % 7)), 100}};
    const double capacity = desk.Second().levels.at(0).per_replica_s;
    told += capacity != last;
    last = capacity;
  }
  EXPECT_LT(told, 20u) << "each telling goes to all nodes";
}

TEST(Levels, EachServiceGetsWhatIsGrantedUnlessTheDocumentsAreNewer) {
  const auto asked = [](bool fixed, std::uint32_t replicas) {
    DesiredService service;
    service.spec.name = "web";
    service.spec.scale = ScaleSpec{.min = 2, .max = 9};
    service.fixed = fixed;
    service.replicas = replicas;
    return std::vector<DesiredService>{service};
  };
  const std::map<std::string, ServiceLevel> levels{{"web", {"web", 5, 4, 0, ""}}};
  const auto none = [] { return std::map<std::string, ServiceCounts>{}; };
  const auto seven = [] {
    return std::map<std::string, ServiceCounts>{{"web", {.healthy = 6, .starting = 1}}};
  };
  using Replicas = std::vector<std::uint32_t>;
  EXPECT_EQ(ReplicasByLevels(asked(true, 5), levels, none), Replicas{4}) << "there is not enough for all";
  EXPECT_EQ(ReplicasByLevels(asked(true, 8), levels, none), Replicas{8}) << "the level is of older documents";
  EXPECT_EQ(ReplicasByLevels(asked(false, 2), levels, none), Replicas{4});
  EXPECT_EQ(ReplicasByLevels(asked(false, 2), {}, seven), Replicas{7})
      << "nobody remembers: what runs is kept";
  EXPECT_EQ(ReplicasByLevels(asked(false, 2), {}, none), Replicas{2});
}

}  // namespace
}  // namespace hs
