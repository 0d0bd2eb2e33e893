#include "core/door/connection_ramp.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace hs {
namespace {

// Requests that last come at once. Returns when the last one has its connection.
Duration RampUp(std::int64_t requests, std::int64_t handshakes_per_look, RampSample sample) {
  ConnectionRamp ramp;
  std::int64_t limit = sample.under_way + 2, finished = sample.under_way;
  Time now{};
  for (; finished < requests && now < Time{} + 60s; now += 100ms) {
    const std::int64_t begun = std::min(limit, requests) - sample.under_way;
    sample.under_way += begun;
    sample.begun += begun;
    EXPECT_LE(sample.under_way - finished, kRampAtRest);
    const std::int64_t ended = std::min(handshakes_per_look, sample.under_way - finished);
    finished += ended;
    sample.ended += ended;
    sample.queued = requests - sample.under_way;
    limit = ramp.Step(now, sample);
    EXPECT_GT(limit, sample.under_way);
  }
  return now - Time{};
}

TEST(ConnectionRamp, LastingRequestsAreAdmittedAsQuicklyAsTheirHandshakesFinish) {
  for (const bool is_busy : {false, true}) {
    EXPECT_LE(RampUp(20, 25, {.is_busy = is_busy}), 200ms);
    EXPECT_LE(RampUp(1000, 200, {.is_busy = is_busy}), 2s);
    EXPECT_LE(RampUp(1000, 12, {.is_busy = is_busy}), 9s);
  }
}

TEST(ConnectionRamp, HandshakesWhoseEndWasNeverCountedAreForgotten) {
  EXPECT_LE(RampUp(1000, 200, {.under_way = 300, .begun = 5000}), 10s);
}

TEST(ConnectionRamp, TheLimitStaysWhileTheConnectionsOfAPeakAreOpen) {
  ConnectionRamp ramp;
  const std::uint32_t at_peak = ramp.Step(Time{}, {.under_way = 100});
  EXPECT_EQ(ramp.Step(Time{} + 5s, {.under_way = 1}), at_peak);
  EXPECT_LT(ramp.Step(Time{} + 30s, {.under_way = 1}), 4U) << "a stall begins few handshakes";
}

}  // namespace
}  // namespace hs
