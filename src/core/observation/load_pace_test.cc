#include "core/observation/load_pace.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

LoadReport Told(float arrivals, std::uint64_t documents = 1) {
  LoadReport report;
  report.nodes.push_back({.cpu = arrivals > 0 ? 2.0F : 0.0F, .cores = 4, .documents = documents});
  if (arrivals > 0) report.services.push_back({.service = "web", .arrivals_s = arrivals, .in_flight = 1});
  return report;
}

TEST(TellPace, BusyNodesSpeakEachSecondAndIdleOnesEveryFive) {
  int busy = 0;
  int idle = 0;
  TellPace busy_pace, idle_pace;
  for (int second = 0; second < 60; ++second) {
    busy += busy_pace.IsTime(Time{1h} + second * 1s, Told(100)) ? 1 : 0;
    idle += idle_pace.IsTime(Time{1h} + second * 1s, Told(0)) ? 1 : 0;
  }
  EXPECT_EQ(busy, 60);
  EXPECT_EQ(idle, 12);
}

TEST(TellPace, OtherDocumentsAreToldAtOnce) {
  TellPace pace;
  EXPECT_TRUE(pace.IsTime(Time{1h}, Told(0, 1)));
  EXPECT_FALSE(pace.IsTime(Time{1h} + 1s, Told(0, 1)));
  EXPECT_TRUE(pace.IsTime(Time{1h} + 2s, Told(0, 2)));
}

TEST(SumPace, SumsWhatIdleNodesSaidAtItsOwnMoment) {
  SumPace pace;
  LoadTable table;
  EXPECT_FALSE(pace.IsTime(Time{1h}, table, false, nullptr));
  EXPECT_TRUE(pace.IsTime(Time{1h}, table, true, nullptr));
}

}  // namespace
}  // namespace hs
