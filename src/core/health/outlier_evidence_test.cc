#include "core/health/outlier_evidence.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

AnswerCounts Answered(std::uint32_t requests, std::uint32_t errors, Duration time = 1ms) {
  AnswerCounts counts{.requests = requests, .errors = errors};
  counts.timed[TimeClassOf(time)] = requests;
  return counts;
}

// Replica 1 and its two peers.
struct ThreeReplicas {
  AnswerTable table;
  Time now = Time{} + 1h;
  OutlierPolicy policy;
  std::uint32_t own_waiting = 0;
  Liveness liveness = Liveness::kUnknown;

  void Run(Duration span, const AnswerCounts& own, const AnswerCounts& peer = Answered(4, 0)) {
    for (const Time end = now + span; now < end;) {
      now += 300ms;
      table.Take(now,
                 {{{.replica = ReplicaId{1}, .counts = own, .waiting = own_waiting, .liveness = liveness},
                   {.replica = ReplicaId{2}, .counts = peer},
                   {.replica = ReplicaId{3}, .counts = peer}}});
    }
  }
  bool IsOutlier(bool sticky = false) const {
    return FindOutlier({now,
                        *table.Find(ReplicaId{1}),
                        {table.Find(ReplicaId{2}), table.Find(ReplicaId{3})},
                        policy,
                        sticky},
                       Time{})
        .has_value();
  }
};

TEST(OutlierEvidence, PeersThatFailQuicklyMakeNoReplicaSlow) {
  for (const bool peers_fail : {false, true}) {
    ThreeReplicas three;
    three.Run(2min, Answered(20, 0, 20ms), Answered(20, 0, 20ms));
    three.Run(3s, Answered(20, 0, 1500ms), Answered(20, peers_fail ? 20 : 0, 20ms));
    EXPECT_EQ(three.IsOutlier(), !peers_fail);
  }
}

TEST(OutlierEvidence, ErrorsCountByComparison) {
  struct Row {
    AnswerCounts own, peer;
    bool sticky, outlier;
    const char* why;
  };
  for (const Row& row : {
           Row{Answered(4, 4), Answered(4, 0), false, true, "it alone fails"},
           Row{Answered(4, 4), Answered(4, 4), false, false, "all fail"},
           Row{Answered(1000, 300), Answered(1000, 250), false, false, "certain, but small"},
           Row{Answered(4, 4), Answered(0, 0), false, false, "the peers have no requests"},
           Row{Answered(4, 4), Answered(4, 0), true, true, "it fails all its sticky clients"},
           Row{Answered(104, 100), Answered(4, 0), true, false, "one sticky client provokes errors"},
       }) {
    ThreeReplicas three;
    three.Run(1200ms, row.own, row.peer);
    EXPECT_EQ(three.IsOutlier(row.sticky), row.outlier) << row.why;
  }
}

TEST(OutlierEvidence, ANewReplicaMayBeSlowForItsWarmup) {
  ThreeReplicas three;
  three.Run(50s, Answered(2, 0, 200ms));
  EXPECT_FALSE(three.IsOutlier());
  three.Run(11s, Answered(2, 0, 200ms));
  EXPECT_TRUE(three.IsOutlier());
}

TEST(OutlierEvidence, OneThatWasQuickHasNoWarmup) {
  ThreeReplicas three;
  three.Run(3s, Answered(4, 0));
  three.Run(1200ms, Answered(2, 0, 200ms));
  EXPECT_TRUE(three.IsOutlier());
  three.policy.slower = 1000;
  EXPECT_FALSE(three.IsOutlier());
}

TEST(OutlierEvidence, OneThatHangsIsFoundByRareRequestsThatClientsGiveUp) {
  for (const bool answers_others : {false, true}) {
    ThreeReplicas three;
    three.Run(2min, Answered(4, 0));
    for (int request = 0; request < 3; ++request) {
      three.Run(60s, {});
      three.Run(300ms, {.requests = 1, .abandoned = 1});
      three.Run(300ms, Answered(answers_others ? 1 : 0, 0));
    }
    three.Run(40s, {});
    EXPECT_EQ(three.IsOutlier(), !answers_others);
  }
}

TEST(OutlierEvidence, AStickyReplicaStaysWhileItServesAnyUser) {
  for (const AnswerCounts& heavy : {Answered(4, 0, 2s), Answered(4, 4)}) {
    ThreeReplicas three;
    three.Run(2min, Answered(4, 0));
    for (int round = 0; round < 10; ++round) {
      three.Run(6s, heavy);
      EXPECT_FALSE(three.IsOutlier(true));
      three.Run(300ms, Answered(1, 0));
    }
    three.Run(30s, {.requests = 1, .abandoned = 1});
    EXPECT_TRUE(three.IsOutlier(true)) << "it hangs";
  }
}

TEST(OutlierEvidence, ASilentReplicaStaysIfLongPollsExplainItsOpenRequests) {
  using enum Liveness;
  struct Row {
    const char* why;
    std::uint32_t before, waiting;
    Liveness liveness;
    bool outlier;
  };
  for (const Row& row : {Row{"it responded while it held them", 16, 17, kUnknown, false},
                         {"it ignores the probe", 16, 17, kUnresponsive, true},
                         {"they came after its last response", 1, 17, kAlive, true}}) {
    ThreeReplicas three;
    three.own_waiting = row.before;
    three.Run(2min, Answered(4, 0), Answered(6, 0));
    three.own_waiting = row.waiting;
    three.liveness = row.liveness;
    three.Run(1min, {}, Answered(6, 0));
    EXPECT_EQ(three.IsOutlier(), row.outlier) << row.why;
  }
}

TEST(OutlierEvidence, AColdReplicaHasTimeWhileItImproves) {
  ThreeReplicas three;
  for (const Duration time : {800ms, 400ms, 200ms}) {
    three.Run(40s, Answered(2, 0, time));
    EXPECT_FALSE(three.IsOutlier());
  }
  three.Run(4min, Answered(2, 0, 200ms));
  EXPECT_TRUE(three.IsOutlier());
}

}  // namespace
}  // namespace hs
