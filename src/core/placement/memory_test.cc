#include "core/model/estimate.h"
#include "core/placement/foresight.h"
#include "core/placement/test_world.h"

namespace hs {
namespace {

// Boxes with a size, whose replicas use memory and CPU that they do not reserve. Sizes are in MiB.
class SizedWorld : public World {
 public:
  std::map<SpecHash, std::uint64_t> sizes;
  std::map<std::string, std::uint32_t> millicores;
  std::map<NodeId, std::uint32_t> system_millicores;
  std::map<NodeId, std::uint64_t> system_mib, disk_mib;
  std::uint64_t swap_mib = 0;
  bool frees_when_stopping = false;
  std::map<std::string, int> events;
  int overfull_rounds = 0;

  explicit SizedWorld(const std::vector<std::uint64_t>& boxes) : World(0) {
    for (const std::uint64_t mib : boxes) Join(mib);
  }
  void Join(std::uint64_t mib) {
    const int n = static_cast<int>(members.size()) + 1;
    AddBox(n);
    members[Box(n)].meta.Edit().capacity = {1000, mib << 20};
    Measure();
  }
  DesiredService& Deploy(const ServiceSpec& spec, std::uint64_t mib, std::uint32_t replicas = 1) {
    UseHistory stored;
    for (const DesiredService& service : services) {
      if (service.spec.name == spec.name) stored = service.use;
    }
    Want(spec, replicas);
    sizes[services.back().hash] = mib;
    services.back().use = stored;
    services.back().fixed = !spec.scale;
    return services.back();
  }
  void RunOn(int box, const ServiceSpec& spec, std::uint64_t mib) {
    for (auto&& [id, member] : members) member.quarantined_until = id == Box(box) ? Time{} : now + 3s;
    Deploy(spec, mib);
    Run(4);
  }
  ServiceSpec Scaled(const std::string& version = "1") {
    ServiceSpec spec = Spec("web", version);
    spec.scale = ScaleSpec{.min = 1, .max = 20};
    return spec;
  }
  void Run(int rounds = 40) {
    for (int i = 0; i < rounds; ++i) {
      Round();
      Measure();
      for (const Decision& decision : update.decisions) ++events[decision.kind];
    }
  }
  void Measure() {
    for (auto& [id, report] : reports) {
      const std::uint64_t total = members[id].meta->capacity.memory_bytes;
      std::uint64_t used = system_mib[id] << 20;
      std::uint32_t cpu = system_millicores[id];
      report.use = {.memory_total_bytes = total};
      for (const ReplicaStatus& status : report.replicas) {
        if (status.state == ReplicaState::kStarting || status.state == ReplicaState::kBackoff) continue;
        const std::uint64_t bytes = sizes.at(status.spec) << 20;
        const std::uint64_t held = frees_when_stopping && status.state == ReplicaState::kStopping ? 1 : bytes;
        report.use.replicas.push_back({status.id, {millicores[status.service], held}, bytes});
        used += held;
        cpu += millicores[status.service];
      }
      overfull_rounds += used + MemoryFloorOf(total) > total + (swap_mib << 20);
      report.use.memory_available_bytes = total - std::min(total, used);
      report.use.swap_free_bytes = (swap_mib << 20) - std::min(swap_mib << 20, used - std::min(used, total));
      if (disk_mib.contains(id)) report.use.disk_free_bytes = disk_mib[id] << 20;
      report.use.cpu_millicores = cpu;
      report.use.is_memory_tight = used * 1000 >= total * kTightPermille;
      report.use.is_cpu_tight = cpu >= kTightPermille;
    }
    const std::vector<UseHistory> histories = HistoriesOf(services, Seen());
    for (std::size_t i = 0; i < services.size(); ++i) services[i].use = histories[i];
  }
  std::uint64_t MissingMib(const std::string& service) const {
    const auto found = std::ranges::find(draft.shortages, service, &Shortage::service);
    return found == draft.shortages.end() ? 0 : found->memory_missing_bytes >> 20;
  }
};

TEST(PlaceByUse, ARushGetsTheReplicasThatFitAndTheyCanBeRedeployed) {
  SizedWorld w({700});
  w.Deploy(w.Spec("db", "1"), 300);
  w.Deploy(w.Scaled(), 80, 20);
  w.Run();
  EXPECT_EQ(w.Healthy("web"), 4);
  EXPECT_GT(w.MissingMib("web"), 0);
  w.healthy_min = 1;
  const SpecHash second = w.Deploy(w.Scaled("2"), 80, 20).hash;
  w.Run();
  EXPECT_EQ(w.Healthy("web", second), 4);
  EXPECT_EQ(w.healthy_min, 1);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, UnmeasuredWorkStartsWhereMostMemoryIsFree) {
  for (const int pause : {0, 1, 5}) {
    SizedWorld w({400, 2000, 400});
    for (const char* name : {"a", "b", "c", "d", "e", "f"}) {
      w.Deploy(w.Spec(name, "1"), 220);
      w.Run(pause);
    }
    w.Run();
    EXPECT_EQ(w.reports[Box(2)].replicas.size(), 6) << pause;
  }
}

TEST(PlaceByUse, ANewVolumeAvoidsANearlyFullDisk) {
  SizedWorld w({2000, 1000});
  w.disk_mib = {{Box(1), 900}, {Box(2), 50'000}};
  w.Measure();
  ServiceSpec db = w.Spec("db", "1");
  db.mounts.push_back({.kind = MountKind::kVolume, .source = "data", .target = "/data"});
  w.Deploy(db, 100);
  w.Run();
  EXPECT_EQ(w.On(2, "db"), 1);
}

TEST(PlaceByUse, TheWorkOfALostBoxGoesWhereItFits) {
  SizedWorld w({600, 600, 600});
  w.RunOn(1, w.Spec("large", "1"), 400);
  for (const char* name : {"a", "b", "c"}) w.RunOn(2, w.Spec(name, "1"), 10);
  w.RunOn(3, w.Spec("web", "1"), 300);
  w.SetState(3, MemberState::kDead);
  w.Run();
  EXPECT_EQ(w.On(2), 1);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, WhatFitsNowhereWaitsOrDisplacesALowerPriority) {
  for (const std::uint32_t priority : {400, 500, 600}) {
    SCOPED_TRACE(priority);
    SizedWorld w({640, 640});
    w.RunOn(1, w.Spec("large", "1"), 400);
    w.RunOn(1, w.Spec("tiny", "1"), 10);
    ServiceSpec web = w.Spec("web", "1");
    web.priority = priority;
    w.RunOn(2, web, 300);
    w.SetState(2, MemberState::kDead);
    w.Run();
    EXPECT_EQ(w.MissingMib(priority > 500 ? "large" : "web"), 110);
    EXPECT_EQ(w.Healthy(priority > 500 ? "web" : "large"), 1);
    EXPECT_EQ(w.events["plan.displace"], priority > 500 ? 1 : 0);
    w.Join(640);
    w.Run();
    EXPECT_EQ(w.Healthy("web") + w.Healthy("large"), 2);
    EXPECT_EQ(w.overfull_rounds, 0);
  }
}

TEST(PlaceByUse, ReplicasAboveAMinimumGiveWayToAnOnlyReplica) {
  SizedWorld w({700});
  w.RunOn(1, w.Spec("zeta", "1"), 300);
  w.Deploy(w.Spec("zeta", "1"), 300, 0);
  w.Deploy(w.Scaled(), 80, 20);
  w.Run();
  ASSERT_EQ(w.Healthy("web"), 8);
  w.Deploy(w.Spec("zeta", "1"), 300);
  w.Run();
  EXPECT_EQ(w.Healthy("zeta"), 1);
  EXPECT_EQ(w.events["plan.displace"], 4);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, ADatabaseThatStopsForItsBackupKeepsItsMemory) {
  SizedWorld w({700});
  w.RunOn(1, w.Spec("db", "1"), 300);
  w.Deploy(w.Scaled(), 80, 20);
  DesiredService& db = w.Deploy(w.Spec("db", "1"), 300, 0);
  db.held = true;
  db.group.box = Box(1);
  w.Run();
  EXPECT_EQ(w.Healthy("web"), 4);
}

TEST(PlaceByUse, WorkMovesOutOfTheWayOfADatabaseThatWakes) {
  SizedWorld w({1000, 700});
  w.RunOn(1, w.Spec("db", "1"), 550);
  w.Deploy(w.Spec("db", "1"), 550, 0);
  w.Run();
  w.RunOn(1, w.Spec("web", "1"), 480);
  w.Deploy(w.Spec("db", "1"), 550).group = {.name = "/data", .box = Box(1), .volume = "data"};
  for (int round = 0; round < 15; ++round) {
    w.Run(1);
    ASSERT_GE(w.Healthy("web"), 1);
  }
  EXPECT_EQ(w.On(1, "db"), 1);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, NeitherPeaksNorSwapKeepAnOnlyReplicaDown) {
  SizedWorld w({500});
  w.swap_mib = 500;
  w.Measure();
  for (const char* name : {"a", "b", "c"}) {
    DesiredService& service = w.Deploy(w.Spec(name, "1"), 250);
    service.use = {.peak = {0, 900 << 20}, .usual_bytes = 250 << 20, .version = service.hash};
  }
  w.Run();
  EXPECT_EQ(w.Where().size(), 3);
}

TEST(PlaceByUse, ANewVersionIsTriedAndWithdrawnIfTheBoxKeepsKillingIt) {
  SizedWorld w({640, 640});
  w.RunOn(1, w.Spec("large", "1"), 400);
  w.RunOn(2, w.Spec("web", "1"), 300);
  w.SetState(2, MemberState::kDead);
  w.reports.erase(Box(2));
  w.crashing.insert(w.Deploy(w.Spec("web", "2"), 300).hash);
  w.Run(3);
  ASSERT_EQ(w.On(1), 1);
  for (ReplicaStatus& status : w.reports[Box(1)].replicas) {
    if (status.service == "web") status.memory_kills = {2, 0, MemoryKill::kEvicted};
  }
  w.Run();
  EXPECT_EQ(w.On(1), 0);
  EXPECT_EQ(w.MissingMib("web"), 100);
  w.Deploy(w.Spec("web", "3"), 50);
  w.Run();
  EXPECT_EQ(w.Healthy("web"), 1);
}

TEST(PlaceByUse, AWrongUsualSizeKeepsAServiceDownOnlyForAWhile) {
  SizedWorld w({700});
  DesiredService& web = w.Deploy(w.Spec("web", "1"), 50);
  web.use = {.peak = {0, 800 << 20}, .usual_bytes = 800 << 20, .version = web.hash};
  w.Run(590);
  EXPECT_EQ(w.On(1), 0);
  w.Run(20);
  EXPECT_EQ(w.Healthy("web"), 1);
}

TEST(PlaceByUse, ARenamedServiceIsAsLargeAsBefore) {
  SizedWorld w({500});
  w.RunOn(1, w.Spec("web", "1"), 300);
  w.services.clear();
  w.Deploy(w.Spec("front", "1"), 300).succeeds = {"web"};
  w.Run();
  EXPECT_EQ(w.Healthy("front"), 1);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, RolloutsTakeTurnsAndStopFirstOnlyWhereNoSecondCopyFits) {
  struct Row {
    std::uint64_t box_mib;
    UpdateOrder order;
    int renewed, serving_min;
  };
  for (const Row row : {Row{850, UpdateOrder::kAutomatic, 2, 2}, Row{790, UpdateOrder::kAutomatic, 2, 2},
                        Row{700, UpdateOrder::kAutomatic, 2, 1}, Row{850, UpdateOrder::kStartFirst, 2, 2},
                        Row{700, UpdateOrder::kStartFirst, 0, 2}}) {
    SCOPED_TRACE(row.box_mib);
    SizedWorld w({row.box_mib});
    w.Deploy(w.Spec("db", "1"), 300);
    for (const char* name : {"a", "b"}) w.Deploy(w.Spec(name, "1"), 150);
    w.Run();
    std::map<std::string, SpecHash> versions;
    for (const char* name : {"a", "b"}) {
      ServiceSpec spec = w.Spec(name, "2");
      spec.update.order = row.order;
      versions[name] = w.Deploy(spec, 150).hash;
    }
    Foresight foresight(w.now, w.tunables, w.members, w.drained, w.reports, {});
    EXPECT_EQ(foresight.Ask(w.services, w.specs).stopped_first.size(), row.serving_min == 1 ? 2 : 0);
    int serving_min = 2;
    for (int round = 0; round < 40; ++round) {
      w.Run(1);
      serving_min = std::min(serving_min, std::min(w.Healthy("a"), 1) + std::min(w.Healthy("b"), 1));
    }
    EXPECT_EQ(w.Healthy("a", versions["a"]) + w.Healthy("b", versions["b"]), row.renewed);
    EXPECT_EQ(serving_min, row.serving_min);
    EXPECT_EQ(w.events["rollout.stop-first"], row.serving_min == 1 ? 2 : 0);
    EXPECT_EQ(w.MissingMib("a") > 0, row.renewed == 0);
    EXPECT_EQ(w.overfull_rounds > 0, row.box_mib == 790) << "only a second copy may take a part of the floor";
  }
}

TEST(PlaceByUse, AStoppingReplicaKeepsTheMemoryThatItHasFreedForItsSuccessor) {
  SizedWorld w({700});
  w.frees_when_stopping = true;
  w.Deploy(w.Spec("db", "1"), 300);
  for (const char* version : {"1", "2"}) {
    for (const char* name : {"a", "b"}) w.Deploy(w.Spec(name, version), 150);
    for (int round = 0; round < 40; ++round) {
      w.Run(1);
      EXPECT_LE(w.On(1, "b"), 1);
    }
  }
  EXPECT_EQ(w.events["rollout.stop-first"], 2);
}

TEST(PlaceByUse, ARolloutWaitsAMinuteForTheMemoryOfAScheduledRun) {
  for (const bool run_ends : {true, false}) {
    SizedWorld w({800});
    w.RunOn(1, w.Spec("web", "1"), 300);
    ServiceSpec report = w.Spec("report", "1");
    report.cron.emplace();
    w.RunOn(1, report, 300);
    const SpecHash second = w.Deploy(w.Spec("web", "2"), 300).hash;
    w.Run(50);
    EXPECT_EQ(w.events["plan.stop"], 0);
    for (const ReplicaStatus& status : w.reports[Box(1)].replicas) {
      if (run_ends && status.service == "report") w.ended.insert(status.id);
    }
    w.Run(20);
    EXPECT_EQ(w.Healthy("web", second), 1);
    EXPECT_EQ(w.events["rollout.stop-first"], run_ends ? 0 : 1);
  }
}

TEST(PlaceByUse, AVersionThatWasStoppedForMemoryReturnsIfTheNewOneFails) {
  SizedWorld w({500});
  const SpecHash good = w.Deploy(w.Spec("web", "1"), 300).hash;
  w.Run();
  w.crashing.insert(w.Deploy(w.Spec("web", "2"), 300).hash);
  w.Run(15);
  ASSERT_EQ(w.draft.fallbacks.size(), 1);
  EXPECT_EQ(w.draft.fallbacks[0].to, good);
  w.Deploy(w.Spec("web", "1"), 300).fallback = "it failed";
  w.Run();
  EXPECT_EQ(w.Healthy("web", good), 1);
}

TEST(PlaceByUse, WorkMovesOnlyOffATightBoxAndOnlyForAGain) {
  struct Row {
    const char* why;
    std::uint64_t mib, other_mib;
    std::uint32_t millicores, other_millicores;
    int moves;
  };
  for (const Row& row : {Row{"89 % of the memory", 290, 0, 0, 0, 1}, Row{"not tight", 250, 0, 0, 0, 0},
                         Row{"both are full", 290, 790, 0, 0, 0}, Row{"a busy CPU", 50, 0, 320, 0, 1},
                         Row{"both are busy", 50, 0, 320, 700, 0}}) {
    SizedWorld w({1000});
    w.Deploy(w.Spec("a-tiny-one", "1"), 20);
    for (const char* name : {"b", "c", "d"}) {
      w.Deploy(w.Spec(name, "1"), row.mib);
      w.millicores[name] = row.millicores;
    }
    w.Run();
    w.system_mib[Box(2)] = row.other_mib;
    w.system_millicores[Box(2)] = row.other_millicores;
    w.Join(1000);
    w.Run(120);
    EXPECT_EQ(w.events["plan.move"], row.moves) << row.why;
  }
}

// Two replicas of `web` run on box 1, and three wait for memory.
void RunShortOfMemory(SizedWorld& w) {
  w.RunOn(1, w.Spec("db", "1"), 300);
  w.RunOn(1, w.Spec("web", "1"), 150);
  w.Deploy(w.Spec("web", "1"), 150, 5);
  w.Run();
  EXPECT_EQ(w.On(1), 2);
}

TEST(PlaceByUse, NothingStartsBeforeARestartedAgentHasMeasuredItsBox) {
  SizedWorld w({700});
  RunShortOfMemory(w);
  ServiceSpec global = w.Spec("logs", "1");
  global.global = true;
  DesiredService& logs = w.Deploy(global, 200);
  logs.use = {.peak = {0, 200 << 20}, .usual_bytes = 200 << 20, .version = logs.hash};
  w.reports[Box(1)].use = {};
  w.Run();
  EXPECT_EQ(w.On(1), 2);
  EXPECT_EQ(w.On(1, "logs"), 0);
  EXPECT_EQ(w.overfull_rounds, 0);
}

TEST(PlaceByUse, ABoxWithoutAReportIsNotTakenForEmpty) {
  SizedWorld w({700});
  RunShortOfMemory(w);
  w.Join(700);
  w.reports.erase(Box(2));
  w.Plan();
  EXPECT_EQ(w.Decided("plan.start"), 0);
  EXPECT_EQ(w.draft.look_again_at, w.now + w.tunables.start_patience);
  w.reports[Box(2)];
  w.Measure();
  w.Plan();
  EXPECT_EQ(w.Decided("plan.start"), 3);
}

TEST(PlaceByUse, ABoxThatNeverMeasuresGetsWorkAfterAWhile) {
  SizedWorld w({700});
  RunShortOfMemory(w);
  w.AddBox(2);
  w.Plan();
  w.now += w.tunables.start_patience;
  w.Plan();
  EXPECT_EQ(w.Decided("plan.start"), 3);
}

TEST(PlaceByUse, ANewControllerDoesNotWaitForThatBoxAgain) {
  SizedWorld w({700});
  RunShortOfMemory(w);
  w.AddBox(2);
  w.now += w.tunables.start_patience;
  w.draft = {};
  w.Plan();
  EXPECT_EQ(w.Decided("plan.start"), 3);
}

TEST(PlaceByUse, DrawnClustersSettleWithoutOverfillingABox) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    SizedWorld w({1000, 2000, std::uint64_t{1000} << prng.Below(3)});
    for (int i = 0; i < 8; ++i) {
      ServiceSpec spec = prng.Chance(0.3) ? w.Scaled() : w.Spec("", "1");
      spec.name = "s" + std::to_string(i);
      spec.priority = static_cast<std::uint32_t>(400 + 100 * prng.Below(3));
      const std::uint64_t mib = 50 + prng.Below(600);
      DesiredService& service =
          w.Deploy(spec, mib, static_cast<std::uint32_t>(1 + prng.Below(spec.scale ? 6 : 2)));
      service.use = {.peak = {0, mib << 20}, .usual_bytes = mib << 20, .version = service.hash};
    }
    w.Run(static_cast<int>(prng.Below(20)));
    w.SetState(static_cast<int>(1 + prng.Below(3)), MemberState::kDead);
    w.Run(static_cast<int>(prng.Below(20)));
    w.Join(std::uint64_t{1000} << prng.Below(3));
    w.Run(70);
    w.events.clear();
    w.Run(20);
    EXPECT_EQ(w.events, decltype(w.events){});
    EXPECT_EQ(w.overfull_rounds, 0);
  }
}

}  // namespace
}  // namespace hs
