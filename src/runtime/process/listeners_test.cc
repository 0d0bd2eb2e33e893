#include "runtime/process/listeners.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ListenersTest, ListeningSocketsOfBothFamiliesAreFoundAndLoopbackIsToldApart) {
  const IpAddress any = IpAddress::V4(0, 0, 0, 0);
  const IpAddress loopback = IpAddress::V4(127, 0, 0, 1);
  EXPECT_THAT(ParseListeners(R"(  sl  local_address rem_address   st tx_queue rx_queue
   0: 00000000:0050 00000000:0000 0A 00000000:00000000
   1: 0B00007F:0035 00000000:0000 0A 00000000:00000000
   2: 7F00000A:1F90 00000000:0000 0A 00000000:00000000
   3: 0200000A:9C40 0300000A:0CEA 01 00000000:00000000
   0: 00000000000000000000000000000000:01BB 00000000000000000000000000000000:0000 0A 0
   1: 00000000000000000000000001000000:0016 00000000000000000000000000000000:0000 0A 0
   2: 0000000000000000FFFF00000100007F:0017 00000000000000000000000000000000:0000 0A 0
)"),
              ::testing::ElementsAre(Endpoint{any, 80}, Endpoint{loopback, 53}, Endpoint{any, 8080},
                                     Endpoint{any, 443}, Endpoint{loopback, 22}, Endpoint{loopback, 23}));
}

}  // namespace
}  // namespace hs
