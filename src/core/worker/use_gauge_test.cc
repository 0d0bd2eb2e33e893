#include "core/worker/use_gauge.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(UsualSize, ItLeavesOutTheStartPeaksAndLeaks) {
  struct Row {
    const char* why;
    int (*mib_at)(int second);
    std::uint64_t known_mib;
    bool is_adopted;
    std::uint64_t usual_mib;
  };
  const Row rows[] = {
      {"a slow start", [](int s) { return std::min(300, 10 + 20 * s); }, 0, false, 300},
      {"a cache that fills later", [](int s) { return s < 100 ? 30 : 300; }, 0, false, 300},
      {"a peak", [](int s) { return s >= 60 && s < 260 ? 900 : 100; }, 0, false, 100},
      {"a peak that still lasts", [](int s) { return s > 700 ? 900 : 100; }, 0, false, 100},
      {"a peak that was longer than all before it", [](int s) { return s > 6 && s < 990 ? 800 : 50; }, 0,
       false, 50},
      {"a slow leak", [](int s) { return 50 + s / 3; }, 0, false, 50},
      {"a fast leak", [](int s) { return 50 + s * 5; }, 0, false, 50},
      {"a slow start and a leak", [](int s) { return std::min(300, 10 + 30 * s) + s; }, 0, false, 300},
      {"a leak from before the agent's restart", [](int) { return 800; }, 50, true, 50},
      {"a smaller version", [](int) { return 50; }, 300, false, 50},
  };
  for (const Row& row : rows) {
    UsualSize size(Time{}, row.known_mib << 20, row.is_adopted);
    for (int second = 0; second < 1000; ++second)
      size.RecordSample(Time{} + second * 1s, static_cast<std::uint64_t>(row.mib_at(second)) << 20);
    EXPECT_NEAR(size.bytes() >> 20, row.usual_mib, 2) << row.why;
  }
}

TEST(UsualSize, AReplicaBelowItsServicesSizeStillCountsAsStarting) {
  UsualSize size(Time{}, 300 << 20, false);
  for (int second = 0; second < 20; ++second) size.RecordSample(Time{} + second * 1s, 5 << 20);
  EXPECT_EQ(size.bytes(), 0);
}

// One replica on a box with one core and 1,000 MiB.
struct GaugedBox {
  UseGauge gauge;
  Time now = Time{} + 1h;
  std::vector<DesiredService> services;
  std::uint32_t system_millicores = 0;

  // Returns how often the published use changed.
  int Run(int seconds, std::uint64_t mib, std::uint32_t millicores = 0) {
    int changes = 0;
    for (int i = 0; i < seconds; ++i, now += 1s) {
      const std::uint64_t bytes = (mib + static_cast<std::uint64_t>(i % 2)) << 20;
      const BoxUse sample{.memory_total_bytes = 1000 << 20,
                          .memory_available_bytes = (1000 << 20) - bytes,
                          .cpu_millicores = system_millicores + millicores,
                          .replicas = {{ReplicaId{1}, {millicores, bytes}}}};
      changes +=
          gauge.Step(now, sample, {1000, 1000 << 20},
                     {{.id = ReplicaId{1}, .service = "web", .state = ReplicaState::kRunning}}, services);
    }
    return changes;
  }
};

TEST(UseGauge, ComputingIsPublishedAtOnceAndEndsAfterSecondsOfLittleUse) {
  for (const std::uint32_t limit : {0U, 200U}) {
    GaugedBox box;
    box.services.resize(1);
    box.services[0].spec.name = "web";
    box.services[0].spec.limits.cpu_millicores = limit;
    const auto computes_after = [&](int seconds, std::uint32_t percent) {
      box.Run(seconds, 200, percent * (limit == 0 ? 1000 : limit) / 100);
      return box.gauge.published().replicas.at(0).is_computing;
    };
    EXPECT_FALSE(computes_after(65, 60));
    EXPECT_TRUE(computes_after(1, 80));
    EXPECT_TRUE(computes_after(2, 60));
    EXPECT_FALSE(computes_after(1, 60));
    box.system_millicores = 850;
    EXPECT_FALSE(computes_after(1, 10));
    EXPECT_TRUE(computes_after(1, 50));
  }
}

TEST(UseGauge, NoiseIsNotPublishedAndANewPeakIsAtOnce) {
  GaugedBox box;
  box.Run(60, 200);
  EXPECT_EQ(box.Run(300, 200), 0);
  EXPECT_EQ(box.Run(1, 220), 1);
  EXPECT_EQ(box.gauge.published().replicas.at(0).now.memory_bytes, 220 << 20);
}

TEST(UseGauge, ARunThatEndsEarlyHasTheSizeThatItReached) {
  GaugedBox box;
  box.Run(1, 70);
  box.gauge.Step(box.now, {1000 << 20, 1000 << 20}, {},
                 {{.id = ReplicaId{1}, .state = ReplicaState::kDone, .health = Health::kHealthy}}, {});
  EXPECT_EQ(box.gauge.published().replicas.at(0), (ReplicaUse{ReplicaId{1}, {}, 70 << 20}));
}

TEST(UseGauge, OnlyLastingUseMakesABoxTight) {
  GaugedBox box;
  const BoxUse& use = box.gauge.published();
  box.Run(15, 890, 1000);
  box.Run(10, 500);
  box.Run(15, 890, 1000);
  EXPECT_FALSE(use.is_memory_tight || use.is_cpu_tight);
  box.Run(60, 890, 1000);
  EXPECT_TRUE(use.is_memory_tight && use.is_cpu_tight);
  EXPECT_GE(use.cpu_millicores, kTightPermille);
  box.Run(2, 500);
  EXPECT_FALSE(use.is_memory_tight || use.is_cpu_tight);
}

}  // namespace
}  // namespace hs
