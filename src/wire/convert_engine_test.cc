#include <gtest/gtest.h>

#include "wire/convert.h"

namespace hs {
namespace {

TEST(WireEngines, AReportKeepsEveryFieldOfAStatusAndLeavesOutALaterState) {
  NodeReport report;
  report.engines = {{Engine::kEtcd, 1, EngineState::kLost, "words", 2, 3},
                    {Engine::kBus, 0, EngineState::kIdle}};
  homeostat::wire::NodeReport packed;
  wire::Pack(report, packed);
  const auto read = [&] {
    NodeReport out;
    wire::Check check("report");
    wire::Unpack(packed, out, check);
    EXPECT_TRUE(check.ok()) << check.error().message;
    return out.engines;
  };
  EXPECT_EQ(read(), report.engines);
  packed.mutable_engines(1)->set_state(99);
  EXPECT_EQ(read(), std::vector{report.engines[0]});
}

}  // namespace
}  // namespace hs
