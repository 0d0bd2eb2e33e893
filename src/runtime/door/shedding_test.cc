#include "runtime/door/shedding.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

constexpr std::string_view kWorkerInfo = "Name: HAProxy\nPoolUsed_MB: 3\nCurrSslConns: 0\nRun_queue: 7\n";

TEST(DoorShedding, ALimitIsComparedWithTheCountThatTheWorkerTold) {
  const std::optional<DoorPressure> pressure = ParseDoorPressure(
      "proc.tls_arrived: type=sint value=<90>\nproc.tls_admitted: type=sint value=<50>\n"
      "proc.tls_unfinished: type=sint value=<1000000040>\n" +
      std::string(kWorkerInfo));
  ASSERT_TRUE(pressure && pressure->handshakes);
  EXPECT_EQ(pressure->handshakes->unfinished, 40);
  EXPECT_EQ(pressure->handshakes->runnable, 7);
  EXPECT_EQ(WindowOrders(WindowLimits{.ordinary = 40, .flooding = WindowLimits::kClosed}),
            "@1 set table shed_window key 2 data.gpt0 0;@1 set table shed_window key 1 data.gpt0 1000000040");
}

TEST(DoorShedding, AWorkerOfAnOlderReleaseTellsOnlyItsMemory) {
  const std::optional<DoorPressure> pressure =
      ParseDoorPressure("Variable not found\n" + std::string(kWorkerInfo));
  ASSERT_TRUE(pressure);
  EXPECT_FALSE(pressure->handshakes);
  EXPECT_EQ(pressure->used_bytes, 3U << 20);
  EXPECT_FALSE(ParseDoorPressure("Can't find the target PID matching the prefix '@1'\n"));
}

}  // namespace
}  // namespace hs
