#include "core/health/disk_stall.h"

#include <gtest/gtest.h>

#include <functional>

namespace hs {
namespace {

// The second at which the disk counts as hung; 0: not within two minutes.
int SecondsUntilHung(const std::function<DiskSample(std::uint64_t second)>& sample_at) {
  DiskStall stall(kDiskHungAfter);
  for (int second = 0; second < 120; ++second)
    if (stall.Step(Time{} + second * 1s, sample_at(static_cast<std::uint64_t>(second)))) return second;
  return 0;
}

TEST(DiskStall, TellsAHungDiskFromASlowOne) {
  struct Row {
    const char* why;
    std::function<DiskSample(std::uint64_t)> sample_at;
    int hung_at;
  };
  using Counters = DiskCounters;
  const Row rows[] = {
      {"idle",
       [](std::uint64_t) {
         return DiskSample{1, false, Counters{5, 5, 0}};
       },
       0},
      {"no write ends",
       [](std::uint64_t) {
         return DiskSample{1, true, Counters{5, 5, 1}};
       },
       10},
      {"writes are counted as they start",
       [](std::uint64_t s) {
         return DiskSample{1, true, Counters{5 + s, 5, s}};
       },
       10},
      {"a write ends every 8 s",
       [](std::uint64_t s) {
         return DiskSample{1, true, Counters{5, s / 8, 9}};
       },
       0},
      {"others write while the probe starves",
       [](std::uint64_t s) {
         return DiskSample{1, true, Counters{5 + s, 5, 1}};
       },
       0},
      {"no counters, and slow probes",
       [](std::uint64_t s) {
         return DiskSample{s / 15, true, {}};
       },
       0},
      {"no counters, and no answer",
       [](std::uint64_t) {
         return DiskSample{1, true, {}};
       },
       20},
  };
  for (const Row& row : rows) EXPECT_EQ(SecondsUntilHung(row.sample_at), row.hung_at) << row.why;
}

TEST(DiskStall, APauseOfTheBoxIsNoHang) {
  DiskStall stall(kDiskHungAfter);
  const DiskSample waiting{1, true, DiskCounters{5, 5, 1}};
  EXPECT_FALSE(stall.Step(Time{}, waiting));
  EXPECT_FALSE(stall.Step(Time{} + 1h, waiting));
}

TEST(DiskStall, AHangEndsOnlyWithTheProbe) {
  DiskStall stall(2s);
  for (int second = 0; second < 2; ++second)
    stall.Step(Time{} + second * 1s, {1, true, DiskCounters{5, 5, 1}});
  EXPECT_TRUE(stall.Step(Time{} + 2s, {1, true, DiskCounters{5, 5, 1}}));
  EXPECT_TRUE(stall.Step(Time{} + 3s, {1, true, DiskCounters{6, 9, 1}}));
  EXPECT_FALSE(stall.Step(Time{} + 4s, {2, false, DiskCounters{7, 9, 0}}));
}

TEST(DiskStall, ReadsTheKernelsCounters) {
  const DiskCounters counters =
      ParseDiskCounters("  111   23  5308  193  556  812 10838  1295   7 304 159\n").value();
  EXPECT_EQ(counters.writes, 556U);
  EXPECT_EQ(counters.write_ms, 1295U);
  EXPECT_EQ(counters.in_flight, 7U);
  EXPECT_FALSE(ParseDiskCounters("0 0 0 0 0 0 0 0 0 0 0\n"));
  EXPECT_FALSE(ParseDiskCounters("1 2 3"));
}

}  // namespace
}  // namespace hs
