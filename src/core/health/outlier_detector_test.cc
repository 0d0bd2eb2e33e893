#include "core/health/outlier_detector.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

ReplicaSample QuickSample(std::uint32_t requests, std::uint32_t errors) {
  ReplicaSample sample{.counts = {.requests = requests, .errors = errors}};
  sample.counts.timed[0] = requests;
  return sample;
}

// Replica 1 is judged, beside two peers.
struct WatchedReplica {
  AnswerTable table;
  OutlierDetector detector;
  Time now = Time{} + 1h;
  std::string told;

  void Run(Duration span, ReplicaSample own, ReplicaSample peer) {
    own.replica = ReplicaId{1};
    AnswerReport report{{own, peer, peer}};
    report.samples[1].replica = ReplicaId{2};
    report.samples[2].replica = ReplicaId{3};
    const JudgedReplica judged{.id = own.replica, .service = "web", .peers = {ReplicaId{2}, ReplicaId{3}}};
    for (const Time end = now + span; now < end;) {
      now += 300ms;
      table.Take(now, report);
      for (const Decision& event : detector.Step(now, table, {judged})) told += event.kind + " ";
    }
  }
  void RunUntilTold(const ReplicaSample& own, const ReplicaSample& peer) {
    told.clear();
    for (int i = 0; i < 200 && told.empty(); ++i) Run(300ms, own, peer);
  }
};

TEST(OutlierDetector, ErrorsThatMoveToThePeersEndTheEjectionAlsoAfterFewRequests) {
  WatchedReplica replica;
  replica.Run(20s, QuickSample(2, 0), QuickSample(2, 0));
  replica.RunUntilTold(QuickSample(2, 2), QuickSample(2, 0));
  ASSERT_EQ(replica.told, "replica.ejected ");
  replica.RunUntilTold({}, QuickSample(3, 1));
  EXPECT_EQ(replica.told, "replica.returned remedy.suspended ");
}

ReplicaSample With(ReplicaSample sample, std::uint32_t answers, std::uint32_t kind, Duration took) {
  sample.counts.requests += answers;
  sample.counts.timed[TimeClassOf(took)] += answers;
  CountKind(sample.kinds, kind, took, answers);
  return sample;
}

TEST(OutlierDetector, AnAnswerIsSlowOnlyBesideThoseOfItsOwnKind) {
  constexpr std::uint32_t kAsset = 1, kPage = 2, kOther = 3;
  struct Row {
    const char* why;
    std::uint32_t kind;
    Duration took;
    bool is_ejected;
  };
  for (const Row& row : {Row{"it gets the pages", kPage, 300ms, false},
                         {"its pages are slower", kPage, 5s, true},
                         {"its assets take as long as pages", kAsset, 300ms, true},
                         {"no peer shows that this time is usual", kOther, 300ms, true}}) {
    for (const bool crowded : {false, true}) {
      for (const std::uint32_t assets : {20U, 200U}) {
        const ReplicaSample mixed = With(With({}, assets, kAsset, 1ms), 4, kPage, 300ms);
        WatchedReplica replica;
        replica.Run(20s, mixed, mixed);
        replica.RunUntilTold(With({.crowded = crowded}, 4, row.kind, row.took), mixed);
        EXPECT_EQ(replica.told, row.is_ejected ? "replica.ejected " : "")
            << row.why << ", " << crowded << ", " << assets;
      }
    }
  }
}

TEST(OutlierDetector, PagesThatAreSlowEverywhereDoNotHideASlowReplica) {
  const ReplicaSample usual = With(With({}, 7, 1, 5ms), 3, 2, 600ms);
  for (const Duration age : {10s, 70s}) {
    WatchedReplica replica;
    replica.Run(age, usual, usual);
    const Time since = replica.now;
    replica.RunUntilTold(With(With({}, 7, 1, 805ms), 3, 2, 1400ms), usual);
    EXPECT_EQ(replica.told, "replica.ejected ");
    EXPECT_LE(replica.now - since, 3s) << "at an age of " << ToSeconds(age) << " s";
  }
}

// In a storm the queue moves from box to box, and a page may have dozens of assets.
TEST(OutlierDetector, AQueueAtItsPeersExcusesASlowReplicaForAsLongAsItLasted) {
  ReplicaSample mixed = QuickSample(30, 0), pages = QuickSample(0, 0);
  mixed.counts.requests += mixed.counts.timed[TimeClassOf(300ms)] = 1;
  pages.counts.requests = pages.counts.timed[TimeClassOf(2s)] = 4;
  ReplicaSample queued = mixed;
  queued.crowded = true;
  for (const Duration queue : {2s, 12s}) {
    WatchedReplica replica;
    replica.Run(20s, mixed, mixed);
    replica.Run(queue, mixed, queued);
    const Time calm_since = replica.now;
    replica.RunUntilTold(pages, mixed);
    EXPECT_EQ(replica.told, "replica.ejected ");
    EXPECT_GE(replica.now - calm_since, queue - 1s);
    EXPECT_LE(replica.now - calm_since, queue + 3s);
  }
}

TEST(OutlierDetector, AReplicaThatAnswersNothingWhileRequestsWaitFailsItsTrial) {
  WatchedReplica replica;
  replica.Run(20s, QuickSample(4, 0), QuickSample(4, 0));
  for (const char* expected : {"replica.ejected ", "replica.on-trial ", "replica.ejected "}) {
    replica.RunUntilTold({.waiting = 3}, QuickSample(6, 0));
    EXPECT_EQ(replica.told, expected);
  }
}

}  // namespace
}  // namespace hs
