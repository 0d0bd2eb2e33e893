#include <gtest/gtest.h>

#include "wire/convert.h"

namespace hs {
namespace {

TEST(WireMirrors, AReportKeepsEveryFieldOfAStatusAndALaterStatePromisesNothing) {
  NodeId a, b;
  a.bytes.fill(1);
  b.bytes.fill(2);
  NodeReport report;
  report.mirrors = {{"0123456789abcdef",
                     MirrorState::kWriting,
                     {1, a, {a, b}, 2, 3, 4, 5, true, 12},
                     {"data"},
                     6,
                     7,
                     8,
                     9,
                     10,
                     "words",
                     MirrorCopy::kOpen,
                     11,
                     true,
                     ReasonCode::kNone,
                     13}};
  homeostat::wire::NodeReport packed;
  wire::Pack(report, packed);
  const auto read = [&] {
    NodeReport out;
    wire::Check check("report");
    wire::Unpack(packed, out, check);
    EXPECT_TRUE(check.ok()) << check.error().message;
    return out;
  };
  EXPECT_EQ(read(), report);
  packed.mutable_mirrors(0)->set_state(99);
  EXPECT_EQ(read().mirrors.at(0).state, MirrorState::kWaiting);
}

}  // namespace
}  // namespace hs
