#include "core/door/connection_ramp.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ConnectionRamp, AThousandLastingRequestsAreAdmittedInStepsWithinTwoSeconds) {
  ConnectionRamp ramp;
  Time now{};
  std::uint32_t limit = ramp.Step(now, 1);
  EXPECT_LT(limit, 16U) << "a burst of short requests begins few handshakes";
  for (; now < Time{} + 2s; now += 100ms) {
    const std::uint32_t under_way = std::min(limit, 1000U);
    limit = ramp.Step(now, under_way);
    EXPECT_GT(limit, under_way);
    EXPECT_LE(limit, 2 * under_way);
  }
  EXPECT_GT(limit, 1000U);
}

TEST(ConnectionRamp, HandshakesThatAreUnderWayMakeNoRoomForMore) {
  ConnectionRamp ramp;
  std::uint32_t limit = 40;
  for (Time now{}; now < Time{} + 1s; now += 100ms) limit = ramp.Step(now, limit, limit - 1);
  EXPECT_LE(limit, 50U);
}

TEST(ConnectionRamp, HandshakesThatHaveFailedHoldNothingUp) {
  ConnectionRamp ramp;
  std::uint32_t limit = 40;
  for (Time now{}; now < Time{} + 3s; now += 100ms) limit = ramp.Step(now, std::min(limit, 1000U), 5000);
  EXPECT_GT(limit, 1000U);
}

TEST(ConnectionRamp, TheLimitStaysWhileTheConnectionsOfAPeakAreOpen) {
  ConnectionRamp ramp;
  const std::uint32_t at_peak = ramp.Step(Time{}, 100);
  EXPECT_EQ(ramp.Step(Time{} + 10s, 1), at_peak);
  EXPECT_LT(ramp.Step(Time{} + 30s, 1), 16U);
}

}  // namespace
}  // namespace hs
