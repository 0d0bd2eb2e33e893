#include "base/reason.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(ReasonCode, EachHasANameOfItsOwnAndALaterOneIsNone) {
  for (std::uint64_t number = 0; number <= static_cast<std::uint64_t>(ReasonCode::kRequestUnknown); ++number)
    EXPECT_EQ(ReasonCodeNamed(ToString(ReasonCodeOf(number))), static_cast<ReasonCode>(number));
  EXPECT_EQ(ToString(ReasonCode::kRemovedAlready), "removed-already");
  EXPECT_EQ(ReasonCodeOf(257), ReasonCode::kNone);
  EXPECT_EQ(ReasonCodeNamed("later"), ReasonCode::kNone);
}

}  // namespace
}  // namespace hs
