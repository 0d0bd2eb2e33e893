#include <gtest/gtest.h>

#include <utility>

#include "wire/codec.h"

namespace hs::wire {
namespace {

TEST(LoadCodec, CallsArriveAsSentAndOnlyInOrder) {
  LoadReport report{{{.node = *NodeId::FromHex(std::string(32, '1')), .counts_calls = true}},
                    {},
                    {{"", "", 1}, {"", "db", 2}, {"web", "db", 3, 4, 5, 6, 7}}};
  EXPECT_EQ(std::get<LoadReport>(DecodeLinkMessage(EncodeLinkMessage(report)).value()), report);
  std::swap(report.calls[1], report.calls[2]);
  EXPECT_FALSE(DecodeLinkMessage(EncodeLinkMessage(report)));
}

}  // namespace
}  // namespace hs::wire
