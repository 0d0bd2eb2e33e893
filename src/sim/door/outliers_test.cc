// Ejection and replacement in a simulated cluster, judged by the requests that each replica gets.
#include <gtest/gtest.h>

#include <cmath>
#include <cstdio>
#include <cstdlib>

#include "core/intent/desired.h"
#include "sim/checkers.h"
#include "sim/door/answers.h"

namespace hs::sim {
namespace {

// A service of several replicas under requests, with what the cluster says about them.
struct Ward : Watcher {
  World world;
  Ledger ledger{world};
  Answers answers;
  ServiceSpec spec{.name = "web", .command = {"serve"}, .replicas = 3};
  std::map<ReplicaId, Behaviour> sick;
  Behaviour usual;
  std::map<std::string, int> told;
  std::string first_ejection;
  std::map<std::string, Time> out_since;
  std::map<std::string, Duration> out_for;

  explicit Ward(std::uint64_t seed = 1, std::size_t hosts = 3, double rate = 40, Duration patience = 2s)
      : world({.seed = seed, .hosts = hosts}), answers(world, Prng(seed), {"web", rate, patience}) {
    world.Watch(this);
    for (HostIndex i = 0; i < hosts; ++i) {
      world.StartAgent(i);
      world.RunFor(100ms);
    }
    world.RunUntilTrue(60s, [&] { return Converged(world, false); });
    answers.SetBehaviour(
        [this](HostIndex, ReplicaId id, const Process&) { return sick.contains(id) ? sick[id] : usual; });
  }
  void Deploy() {
    Documents documents;
    for (const Document& document : world.host(0).node->View({world.now(), 0}).documents)
      documents[document.key] = document;
    ledger.Write(0, DeployWrites(documents, {"shop", {spec}}, world.tunables().revisions_kept));
  }
  void Begin() {
    Deploy();
    world.RunFor(10s);
    answers.RunUntil(kNever);
    world.RunFor(8s);
  }
  std::map<ReplicaId, HostIndex> Running() const {
    std::map<ReplicaId, HostIndex> running;
    for (HostIndex i = 0; i < world.size(); ++i) {
      for (const auto& [id, process] : world.host(i).processes) {
        if (process.alive) running[id] = i;
      }
    }
    return running;
  }
  ReplicaId First() const { return Running().begin()->first; }
  Duration LongestOut() {
    Duration longest{};
    for (const auto& [name, since] : out_since)
      longest = std::max(longest, out_for[name] + (world.now() - since));
    for (const auto& [name, span] : out_for) longest = std::max(longest, span);
    return longest;
  }
  void OnOutput(Time now, const Host&, const Output& output) override {
    const auto* emit = std::get_if<EmitEvent>(&output);
    if (emit == nullptr) return;
    const Event& event = emit->event;
    ++told[event.kind];
    if (event.kind == "replica.ejected" && first_ejection.empty()) first_ejection = event.cause;
    if (const auto out = out_since.find(event.subject); out != out_since.end()) {
      out_for[event.subject] += now - out->second;
      out_since.erase(out);
    }
    if (event.kind == "replica.ejected") out_since[event.subject] = now;
  }
};

TEST(Outliers, ASickReplicaIsEjectedWithinTwoSecondsAndReplaced) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    Ward ward(seed, seed % 3 == 0 ? 1 : 3);
    ward.Begin();
    const ReplicaId id = ward.First();
    ward.sick[id] = seed % 2 == 0 ? Behaviour{.error_share = 1} : Behaviour{.seconds = 0.3};
    ward.world.RunFor(2s);
    const std::uint64_t requests = ward.answers.served().at(id).requests;
    EXPECT_EQ(ward.told["replica.ejected"], 1);
    ward.world.RunFor(1s);  // its first trial begins 3 s after the ejection
    EXPECT_EQ(ward.answers.served().at(id).requests, requests);
    ward.world.RunFor(40s);
    EXPECT_FALSE(ward.Running().contains(id));
    EXPECT_EQ(ward.Running().size(), 3U);
    EXPECT_EQ(ward.told["plan.replace"], 1);
    EXPECT_LT(ward.answers.errors(), 50U);
  }
}

TEST(Outliers, PartialFailuresAndHangsAreFoundToo) {
  for (const Behaviour behaviour : {Behaviour{.error_share = 0.3}, Behaviour{.seconds = 1000}}) {
    SCOPED_TRACE(behaviour.seconds);
    Ward ward;
    ward.Begin();
    const ReplicaId id = ward.First();
    ward.sick[id] = behaviour;
    ward.world.RunFor(60s);
    EXPECT_FALSE(ward.Running().contains(id));
  }
}

TEST(Outliers, AReplicaThatGetsMostOfThePagesStays) {
  for (std::uint64_t seed = 1; seed <= 4; ++seed) {
    Ward ward(seed);
    ward.Begin();
    Prng prng(seed);
    ReplicaId unlucky{};
    ward.answers.SetBehaviour([&](HostIndex, ReplicaId id, const Process&) {
      return prng.Chance(id == unlucky ? 0.9 : 0.05) ? Behaviour{.seconds = 0.3, .kind = 2} : Behaviour{};
    });
    ward.world.RunFor(10s);
    unlucky = ward.First();
    ward.world.RunFor(60s);
    EXPECT_EQ(ward.first_ejection, "") << "seed " << seed;
  }
}

TEST(Outliers, AReplicaThatRecoversReturns) {
  Ward ward;
  ward.Begin();
  const auto before = ward.Running();
  ward.sick[ward.First()] = {.error_share = 1};
  ward.world.RunFor(3s);
  ward.sick.clear();
  ward.world.RunFor(30s);
  EXPECT_EQ(ward.told["replica.returned"], 1);
  EXPECT_EQ(ward.Running(), before);
  EXPECT_LT(ward.world.now() - ward.answers.served().at(ward.First()).last, 1s);
}

TEST(Outliers, ABoxThatMakesTwoReplicasSickIsLeft) {
  Ward ward;
  ward.Begin();
  ward.answers.SetBehaviour([](HostIndex host, ReplicaId, const Process&) {
    return Behaviour{.error_share = host == 1 ? 1.0 : 0};
  });
  ward.world.RunFor(5min);
  EXPECT_EQ(ward.told["plan.replace"], 2);
  EXPECT_EQ(ward.Running().size(), 3U);
  for (const auto& [id, host] : ward.Running()) EXPECT_NE(host, 1U);
}

TEST(Outliers, TwoSickOfThreeAreReplacedInTurn) {
  Ward ward;
  ward.Begin();
  const ReplicaId first = ward.First(), last = ward.Running().rbegin()->first;
  ward.sick[first] = ward.sick[last] = {.error_share = 1};
  ward.world.RunFor(2min);
  EXPECT_FALSE(ward.Running().contains(first));
  EXPECT_FALSE(ward.Running().contains(last));
  EXPECT_EQ(ward.told["plan.replace"], 2);
}

TEST(Outliers, WhatAllSufferEjectsNobody) {
  for (const double rate : {5, 40, 1000}) {
    Ward ward(1, 3, rate);
    ward.Begin();
    for (const Behaviour all : {Behaviour{.error_share = 1}, Behaviour{.error_share = 0.3},
                                Behaviour{.seconds = 0.5}, Behaviour{.seconds = 1000}}) {
      for (const Duration span : {130ms, 470ms, 1010ms, 8090ms}) {
        ward.usual = all;
        ward.world.RunFor(span);
        ward.usual = {};
        ward.world.RunFor(4s);
        EXPECT_EQ(std::exchange(ward.told["replica.ejected"], 0), 0)
            << rate << " " << all.error_share << " " << all.seconds << " " << ToMs(span);
      }
    }
  }
}

TEST(Outliers, AStormOrALockedDatabaseEjectsAndRestartsNothing) {
  for (std::uint64_t seed = 1; seed <= 6; ++seed) {
    SCOPED_TRACE(seed);
    Ward ward(seed, 3, 4, 1min);
    ward.spec.replicas = static_cast<std::uint32_t>(1 + seed % 3);
    ward.spec.http = HttpRoute{};
    ward.spec.health.kind = HealthKind::kNone;
    ward.answers.SetLimit(8);
    double slow_box = 1;
    Time locked_until{};
    ward.answers.SetBehaviour([&](HostIndex, ReplicaId id, const Process&) {
      const double locked_s = std::max(0.0, ToSeconds(locked_until - ward.world.now()));
      return Behaviour{.seconds = locked_s + (id == ward.First() ? 0.2 * slow_box : 0.2)};
    });
    ward.Begin();
    for (const double rate : {200, 4, 800, 4}) {
      ward.answers.SetRate(rate);
      slow_box = rate > 4 ? 20 : 1;  // One replica suffers more from the storm, and is still needed.
      ward.world.RunFor(rate > 4 ? 60s : 20s);
    }
    locked_until = ward.world.now() + 15s;
    ward.world.RunFor(2min);
    EXPECT_EQ(ward.told["replica.ejected"], 0) << ward.first_ejection;
    EXPECT_EQ(ward.told["replica.backoff"] + ward.told["plan.replace"], 0);
  }
}

TEST(Outliers, AReplicaThatHoldsAllLongPollsStays) {
  Ward ward(1, 3, 10, 5min);
  ward.Begin();
  ward.sick[ward.First()] = {.seconds = 100, .lasting = true};
  ward.answers.SetRate(2000);  // The others are busy for a moment, so that it gets several polls.
  ward.world.RunFor(3s);
  ward.answers.SetRate(10);
  ward.world.RunFor(40s);
  EXPECT_EQ(ward.told["replica.ejected"], 0) << ward.first_ejection;
}

TEST(Outliers, ErrorsThatFollowTheRequestsReplaceNobody) {
  Ward ward;
  ward.Begin();
  int count = 0;  // in step with the turns of three replicas
  ward.answers.SetBehaviour([&](HostIndex, ReplicaId, const Process&) {
    return Behaviour{++count % 3 == 0 ? 1.0 : 0, 1e-6};
  });
  ward.world.RunFor(5min);
  EXPECT_EQ(ward.told["plan.replace"], 0);
  EXPECT_EQ(ward.told["replica.on-trial"], 0);
  EXPECT_LE(ward.told["replica.ejected"], 15) << "each replica once a minute";
}

TEST(Outliers, AnEjectionThatDidNotHelpIsSuspendedForLongerEachTime) {
  Ward ward;
  ward.Begin();
  const ReplicaId first = ward.First();
  ward.answers.SetBehaviour([&](HostIndex, ReplicaId id, const Process&) {
    if (!ward.out_since.empty()) return Behaviour{.error_share = 0.4};
    return Behaviour{.error_share = id == first ? 1.0 : 0};
  });
  ward.world.RunFor(12min);
  EXPECT_GE(ward.told["remedy.suspended"], 1);
  EXPECT_LE(ward.told["replica.ejected"], 6);
}

TEST(Outliers, AReplicaOnASlowerBoxStaysUntilItFallsSick) {
  Ward ward;
  double seconds = 0.08;
  ward.answers.SetBehaviour([&](HostIndex host, ReplicaId, const Process&) {
    return Behaviour{.seconds = host == 1 ? seconds : 0.005};
  });
  ward.Begin();
  ward.world.RunFor(5min);
  EXPECT_EQ(ward.told["replica.ejected"], 0);
  seconds = 1000;
  ward.world.RunFor(30s);
  EXPECT_GT(ward.told["replica.ejected"], 0);
}

TEST(Outliers, AnAddedReplicaThatFailsForItsFirstSecondsIsNotReplaced) {
  Ward ward;
  ward.Begin();
  const auto old = ward.Running();
  ward.answers.SetBehaviour([&](HostIndex, ReplicaId id, const Process& process) {
    return Behaviour{.error_share =
                         !old.contains(id) && ward.world.now() - process.listens_at < 20s ? 1.0 : 0};
  });
  ward.spec.replicas = 4;
  ward.Deploy();
  ward.world.RunFor(2min);
  EXPECT_GT(ward.told["replica.ejected"], 0);
  EXPECT_EQ(ward.told["plan.replace"], 0);
}

TEST(Outliers, TheKeyTurnsEjectionOrReplacementOff) {
  for (const bool off : {true, false}) {
    Ward ward;
    ward.spec.outliers = {.off = off, .keep = !off};
    ward.Begin();
    const auto before = ward.Running();
    ward.sick[ward.First()] = {.error_share = 1};
    ward.world.RunFor(60s);
    EXPECT_EQ(ward.Running(), before);
    EXPECT_EQ(ward.told["replica.ejected"], off ? 0 : 5) << "after 0, 3, 9, 21 and 45 s";
  }
}

// HS_ROLLOUTS=1000 gives the figure.
TEST(Outliers, GoodReplicasStayThroughNoiseColdCachesAndAFlakyDependency) {
  const char* const asked =
      std::getenv("HS_ROLLOUTS");  // NOLINT(concurrency-mt-unsafe): no other thread runs
  const std::uint64_t runs = asked == nullptr ? 20 : std::strtoull(asked, nullptr, 10);
  std::uint64_t long_out = 0, ejections = 0;
  for (std::uint64_t seed = 1; seed <= runs; ++seed) {
    Prng prng(Mix64(seed));
    Ward ward(seed, 3, seed % 4 == 0 ? 0.3 + prng.Unit() * 3 : 10 + prng.Unit() * 190);
    ward.spec.replicas = static_cast<std::uint32_t>(2 + prng.Below(9));
    const Behaviour usual{prng.Unit() * prng.Unit() * 0.05, 0.002 + prng.Unit() * 0.03};
    const double slow_path = prng.Unit() * 0.05, cold = 1 + prng.Unit() * 50, warms_s = 1 + prng.Unit() * 10;
    Time flaky_from = ward.world.now(), flaky_until = flaky_from;
    Behaviour flaky;
    ward.answers.SetBehaviour([&](HostIndex, ReplicaId, const Process& process) {
      const Time now = ward.world.now();
      if (now > flaky_until) {
        flaky_from = now + prng.Between(2s, 30s);
        flaky_until = flaky_from + prng.Between(100ms, 5s);
        flaky = {prng.Unit(), prng.Chance(0.5) ? usual.seconds : prng.Unit()};
      }
      Behaviour one = now >= flaky_from ? flaky : usual;
      one.seconds += usual.seconds * cold * std::exp(-ToSeconds(now - process.listens_at) / warms_s);
      if (prng.Chance(slow_path)) one.seconds += 0.5;
      return one;
    });
    ward.Begin();
    ward.spec.command = {"serve", "2"};
    ward.Deploy();
    ward.world.RunFor(90s);
    ejections += static_cast<std::uint64_t>(ward.told["replica.ejected"]);
    if (!ward.first_ejection.empty()) std::printf("seed %lu: %s\n", seed, ward.first_ejection.c_str());
    if (ward.LongestOut() > 10s || ward.told["plan.replace"] > 0) {
      ++long_out;
      std::printf("seed %lu: out for %.1f s\n", seed, ToSeconds(ward.LongestOut()));
    }
  }
  std::printf("%lu rollouts: %lu ejections, %lu with a replica out for more than 10 s\n", runs, ejections,
              long_out);
  EXPECT_LE(long_out, runs / 1000);
}

}  // namespace
}  // namespace hs::sim
