#include "core/control/kind_probe.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cmath>
#include <vector>

namespace hs {
namespace {

// Holds back a kind with four places of the limit. Its requests take 3 s if they do not wait.
struct HeldKind {
  double workers = 1000;
  bool has_early = true;
  ProbeTick tick{.seconds = 0.1, .normal = 0.2, .is_held_back = true};
  KindProbe probe{};
  double now = 0, due = 0;
  std::vector<double> probed_at{};

  // Returns whether a probe has found room in this time.
  bool Run(double seconds) {
    bool has_room = false;
    for (const double end = now + seconds; now < end; now += tick.seconds) {
      const double places = probe.places();
      tick.inside = std::min(4 + places, 1000.0);
      due += tick.seconds * std::min(workers, tick.inside) / 3;
      tick.answers = std::floor(due);
      due -= tick.answers;
      tick.took_each = has_early && tick.answers > 0 ? 0.01 : 0;
      probe.Step(tick);
      has_room = has_room || probe.has_room();
      if (places == 0 && probe.places() > 0) probed_at.push_back(now);
    }
    return has_room;
  }
};

TEST(KindProbe, ThePlacesOfRequestsThatDoNotWaitForEachOtherGrowWithThem) {
  HeldKind kind;
  EXPECT_TRUE(kind.Run(12));
  kind.Run(20);
  EXPECT_GT(kind.probe.places(), 1000);
}

TEST(KindProbe, AVerdictIsWithdrawnWhenItsPlacesFillTheReplicas) {
  HeldKind kind{.workers = 40};
  EXPECT_TRUE(kind.Run(12));
  kind.has_early = false;
  for (int second = 0; second < 30; ++second) {
    kind.Run(1);
    EXPECT_LT(kind.probe.places(), 2.5 * kind.workers);
  }
  EXPECT_EQ(kind.probe.places(), 0);
}

// Each client makes a quick handshake before its poll.
TEST(KindProbe, AVerdictOutlastsTheFirstAnswersOfACrowdButNotQuickAnswersWithoutOne) {
  KindProbe probe;
  probe.Adopt({.took = 8, .usual_open = 1000});
  for (int step = 1; step <= 100; ++step) probe.Step({.seconds = 0.1, .inside = 10.0 * step, .answers = 10});
  EXPECT_TRUE(probe.has_room());
  for (int step = 1; step <= 100; ++step) probe.Step({.seconds = 0.1, .inside = 1, .answers = 1});
  EXPECT_EQ(probe.places(), 0);
  probe.Adopt({.took = 8, .usual_open = 1000});
  EXPECT_FALSE(probe.has_room());
}

TEST(KindProbe, BeginsSoonerWhileOtherWorkPasses) {
  HeldKind kind;
  kind.tick.others = {.count = 1, .normal = 0.02, .took = 0.02};
  EXPECT_TRUE(kind.Run(5));
  EXPECT_FALSE(HeldKind().Run(5));
}

TEST(KindProbe, ProbesSaturatedReplicasEverMoreSeldom) {
  HeldKind kind{.workers = 4};
  EXPECT_FALSE(kind.Run(600));
  const std::vector<double>& at = kind.probed_at;
  ASSERT_EQ(at.size(), 4);
  EXPECT_GT(at[3] - at[2], 2 * (at[2] - at[1]));
}

TEST(KindProbe, NeedsASignOfRoom) {
  std::vector<HeldKind> kinds(4);
  kinds[0].has_early = false;
  kinds[1].tick.may_begin = false;
  kinds[2].tick.others = {.count = 1, .normal = 0.02, .took = 1};
  kinds[3].tick.is_held_back = false;
  for (HeldKind& kind : kinds) {
    kind.Run(100);
    EXPECT_TRUE(kind.probed_at.empty()) << &kind - kinds.data();
  }
}

TEST(KindProbe, TheEndOfALockIsNoRoom) {
  for (const double before_lock : {0.0, 5.0}) {
    for (const double lock : {6.0, 15.0, 30.0}) {
      HeldKind kind{.workers = 4};
      kind.tick.normal = 0.1;
      kind.Run(before_lock);
      kind.workers = 0;
      kind.Run(lock);
      kind.workers = 4;
      EXPECT_FALSE(kind.Run(100)) << before_lock << " s before a lock of " << lock << " s";
    }
  }
}

}  // namespace
}  // namespace hs
